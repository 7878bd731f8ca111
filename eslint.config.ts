import js from '@eslint/js';
import prettier from 'eslint-config-prettier';
import vue from 'eslint-plugin-vue';
import globals from 'globals';
import ts from 'typescript-eslint';
import type { Linter } from 'eslint';
import { STORAGE_KINDS } from './agent/core/conf/storage-kinds.ts';
import { forbidden, noLiteralSpread, noNameOf, noParallelDeclaration } from './build/lint-rules.ts';
import { noParsedSentence } from './build/sentence-rule/rule.ts';

/** `Date.now()`, `clock.now()` and `node.clock.now()`. */
const WALL_CLOCKS = "[callee.object.name=/^(Date|clock|nodeClock)$/], [callee.object.property.name='clock']";

/** These start daemons, or sessions of a person. Neither has a time limit. */
const RUN_WITHOUT_LIMIT = [
  'agent/guests/backup/scheduled-backups.ts',
  'agent/cli/*/{pct,pmxcfs,service-keeper,ssh-root,supervise,upgrade-guard}.ts',
  'agent/probe/door.ts',
  'electron/host/user-command.ts',
  'electron/lab/{command,ha/equipment,namespace/boot,process/*}.ts',
];

/** The code that carries out what people ask of guests. */
const GUEST_OPERATIONS = [
  'agent/guests/{backup,clone,cloud-init,create,deletion,disks,options,restore}/**',
  'agent/guests/{carry-out,container/transfer-file,power/power-guest,snapshots/*-{snapshot,guest}}.ts',
];

/** Each of their calls of node:fs is for a file of the node itself: in /run, /proc, /sys, /etc, /usr or the agent's home. */
const NODE_FILES_ONLY = [
  'agent/guests/{backup/frozen-guests,needs/needs,needs/programs,network,storages/volumes}.ts',
  'agent/guests/{cloud-init/write-drive,disks/write-image,ha/resource-agent,firewall/guest-kernel,firewall/held-files}.ts',
  'agent/guests/container/{cgroups,container-files,container-mounts,container-runner,copy-file,lxcfs,subordinate-ids}.ts',
  'agent/guests/migration/{live-copy,migration-journal}.ts',
  'agent/guests/vm/{apparmor,change-disc,libvirt-daemon,start-hook,vm-runner}.ts',
];

const CLUSTER_TYPE =
  ':matches(BinaryExpression, SwitchCase) > Literal[value=/^(proxmox|pacemaker|pcs|crm)$/], ' +
  "MemberExpression[property.name='manager']:matches([object.name='adopted'], [object.property.name='adopted'])";
const USE_CAPABILITIES = 'Decide by cluster.capabilities. If none fits, add one to electron/host/api/capabilities.ts.';

const LOCAL_RULES = {
  'no-unawaited-property': forbidden(
    "ExpressionStatement > CallExpression[callee.object.name='fc'][callee.property.name='assert']",
    'Await fc.assert(), or the test passes before the property has run.',
  ),
  'no-blocking-storage': forbidden(
    "ImportDeclaration[source.value=/^node:fs/] > :not(ImportSpecifier[imported.name='constants'], Literal), " +
      'ImportSpecifier[imported.name=/^(readSavedText|syncDirectory|syncLater)$/]',
    'A call of node:fs on a dead mount blocks the service for good: use agent/guests/storages/storage-files.ts.',
  ),
  'no-root-in-process': forbidden(
    'ImportDeclaration[source.value=/(set-up-root|root-files)\\.ts$/]',
    "These call node:fs in a container's root, which may be on a dead mount: use prepareRoot().",
  ),
  'no-own-deletion': forbidden(
    "ImportDeclaration[source.value=/storage-files\\.ts$/] > ImportSpecifier[imported.name='removeFile']",
    'Only agent/guests/deletion/delete.ts deletes volumes and backups.',
  ),
  'no-forged-gate': forbidden(
    "TSAsExpression[typeAnnotation.typeName.name=/^Held(Guest|Number)?$/], ImportSpecifier[imported.name='PASSED']",
    'Only agent/guests/gate/gate.ts makes this value: call throughGate().',
  ),
  'no-stop-past-gate': forbidden(
    "ImportSpecifier[imported.name='stopPastGate']",
    'Only Pacemaker, a shutdown of the node and the end of a stray guest pass the gate by: call stopGuest().',
  ),
  'no-change-past-gate': forbidden(
    "CallExpression[callee.property.name='record']:matches([callee.object.name='tasks'], [callee.object.property.name='tasks']), " +
      "ImportSpecifier[imported.name='oneStepTask'], " +
      "CallExpression:matches([callee.name='editFile'], [callee.property.name=/^(write|remove|rename|changeIf)$/]) > " +
      ":matches(Identifier[name='path'], MemberExpression[property.name='path'], CallExpression[callee.name='guestPath']).arguments",
    "The gate records the task and writes the guest's file: use agent/guests/gate/.",
  ),
  'no-runner-past-gate': forbidden(
    'MemberExpression[property.name=/^(start|shutdown|stop|pause|resume|forget)$/]' +
      ":matches([object.name='runner'], [object.object.name='runners'], [object.object.property.name='runners']), " +
      'ImportDeclaration[source.value=/virsh\\.ts$/]',
    'A command or a call changes a guest through an operation of agent/guests/, which passes the gate.',
  ),
  'no-storage-kind': noNameOf(STORAGE_KINDS, 'Ask what the kind of storage can do: agent/core/conf/storage-kinds.ts.'),
  'no-cluster-type': forbidden(CLUSTER_TYPE, USE_CAPABILITIES),
  'no-literal-spread': noLiteralSpread,
  'no-parsed-sentence': noParsedSentence,
  'no-parallel-declaration': noParallelDeclaration,
  'no-own-message': forbidden(
    "ConditionalExpression[test.operator='instanceof'][test.right.name='Error'][consequent.property.name='message'], " +
      "MemberExpression[property.name='message'][object.typeAnnotation.typeName.name='Error']",
    'Use messageOf() of agent/core/result.ts.',
  ),
  'no-own-ssh': forbidden(
    ':matches(CallExpression[callee.name!=/^(failureOf|mustSucceed)$/], ArrayExpression)' +
      ' > Literal[value=/^(ssh|scp|sftp)$/]:first-child, ' +
      'TemplateElement[value.raw=/(^|[\\s;|(])(ssh|scp) +-/], ImportDeclaration[source.value=/ssh-root/]',
    'Reach another node with Peers of agent/node/peers/peers.ts, which tries every link.',
  ),
  'no-own-connection': forbidden(
    "CallExpression[callee.name=/^(connect|createConnection)$/] > ObjectExpression > Property[key.name='port']",
    'Reach another node with agent/node/peers/, and try a port with agent/os/knock.ts.',
  ),
  'no-own-sleep': forbidden(
    "NewExpression[callee.name='Promise'] > ArrowFunctionExpression > CallExpression.body" +
      ":matches([callee.name='setTimeout'], [callee.object.callee.name='setTimeout'])",
    'Sleep with node:timers/promises, and wait with agent/os/wait.ts.',
  ),
};

const config: Linter.Config[] = [
  { ignores: ['dist/', 'artefacts/', 'node_modules/', 'test/fixtures/'] },
  js.configs.recommended,
  ...(ts.configs.strict as Linter.Config[]),
  // Without `files`, each of Vue's rules would also visit every file of the agent and the tests.
  ...(vue.configs['flat/recommended'] as Linter.Config[]).map((part) =>
    part.plugins === undefined && part.files === undefined ? { ...part, files: ['renderer/**/*.{ts,vue}'] } : part,
  ),
  {
    languageOptions: { globals: { ...globals.node } },
    plugins: { local: { rules: LOCAL_RULES } },
    rules: {
      'local/no-literal-spread': 'error',
      'local/no-own-message': 'error',
      'local/no-unawaited-property': 'error',
      'local/no-parallel-declaration': 'error',
      '@typescript-eslint/consistent-type-imports': 'error',
      '@typescript-eslint/no-unused-vars': ['error', { argsIgnorePattern: '^_', varsIgnorePattern: '^_' }],
      '@typescript-eslint/no-dynamic-delete': 'off',
      '@typescript-eslint/no-invalid-void-type': 'off',
      'max-lines': ['error', { max: 450, skipBlankLines: true, skipComments: true }],
      eqeqeq: 'error',
    },
  },
  {
    // The simulator and the browser run this code too.
    files: ['agent/core/**/*.ts'],
    rules: {
      'no-restricted-globals': [
        'error',
        ...[
          'process',
          'Buffer',
          'setTimeout',
          'setInterval',
          'setImmediate',
          'queueMicrotask',
          'performance',
          'fetch',
        ].map((name) => ({ name, message: 'A pure folder gets time, randomness and I/O as arguments.' })),
      ],
      'no-restricted-properties': [
        'error',
        { object: 'Math', property: 'random', message: 'A pure folder gets randomness as an argument.' },
        { object: 'Date', property: 'now', message: 'A pure folder gets time as an argument.' },
      ],
    },
  },
  {
    files: ['renderer/**/*.{ts,vue}'],
    languageOptions: { globals: { ...globals.browser }, parserOptions: { parser: ts.parser } },
    rules: {
      'vue/multi-word-component-names': 'off',
      'no-undef': 'off',
    },
  },
  {
    files: ['renderer/**/*.{ts,vue}'],
    // These ask for the program that a file is validated or built for, the history rule of one file, and the chosen demo.
    ignores: [
      'renderer/features/configuration/{LocalConf.vue,build/BuildDialog.vue,document/*}',
      'renderer/features/files/{Delete,FileHistory}Dialog.vue',
      'renderer/features/demo/*',
    ],
    rules: {
      'local/no-cluster-type': 'error',
      // The rule above does not see templates.
      'vue/no-restricted-syntax': ['error', { selector: CLUSTER_TYPE, message: USE_CAPABILITIES }],
    },
  },
  {
    files: ['renderer/**/*.{ts,vue}'],
    ignores: ['renderer/shared/words/time.ts'],
    rules: {
      'no-restricted-syntax': [
        'error',
        {
          selector:
            'MemberExpression[property.name=/^(DateTimeFormat|toLocale(Date|Time)?String|to(Date|Time)String)$/]',
          message: 'All times are written by one clock: use a function of renderer/shared/words/time.ts.',
        },
      ],
    },
  },
  {
    files: [
      ...GUEST_OPERATIONS,
      'agent/core/guests/conf/**',
      'agent/guests/migration/{arrival,end-migration,migrate-guest}.ts',
    ],
    // The last three remove only files that are their own: a socket, a note and a generated drive.
    ignores: ['agent/guests/{deletion/delete,disks/write-image,backup/frozen-guests,cloud-init/write-drive}.ts'],
    rules: {
      'local/no-own-deletion': 'error',
      'no-restricted-imports': [
        'error',
        ...['node:fs', 'node:fs/promises'].map((name) => ({
          name,
          importNames: ['rm', 'rmSync', 'unlink', 'unlinkSync'],
          message: 'Only agent/guests/deletion/delete.ts deletes volumes and backups.',
        })),
      ],
    },
  },
  {
    files: ['electron/**/*.ts'],
    rules: {
      'no-restricted-syntax': [
        'error',
        {
          selector: "ImportDeclaration[source.value='zod'][importKind='value'] > ImportSpecifier[imported.name='z']",
          message: "Write `import * as z`. The export `z` brings all of zod's translations into the bundle.",
        },
      ],
    },
  },
  {
    files: ['agent/**/*.ts'],
    rules: {
      'no-restricted-syntax': [
        'error',
        {
          selector: `BinaryExpression[operator=/^([-+]|[<>]=?)$/] > CallExpression[callee.property.name='now']:matches(${WALL_CLOCKS})`,
          message: 'The wall clock jumps. Measure with clock.monotonic(), or with os/stored-deadline.ts on disk.',
        },
      ],
    },
  },
  {
    files: ['agent/**/*.ts', 'electron/**/*.ts'],
    ignores: ['agent/os/run-program.ts', ...RUN_WITHOUT_LIMIT],
    rules: {
      '@typescript-eslint/no-restricted-imports': [
        'error',
        {
          name: 'node:child_process',
          allowTypeImports: true,
          message: 'Run a program with agent/os/run-program.ts, which has a time limit.',
        },
      ],
    },
  },
  {
    files: ['agent/**/*.ts'],
    // The commands reach a host that a person names, before the two trust each other: a member to join, or a QDevice.
    // The test of the logins is a shell question, which also runs on nodes without the agent.
    ignores: [
      'agent/node/peers/peers.ts',
      'agent/cli/members/{host-key,pvecm-add,pvecm-qdevice,ssh-root}.ts',
      'agent/core/tool-output/peer-logins.ts',
    ],
    rules: { 'local/no-own-ssh': 'error' },
  },
  {
    files: ['agent/**/*.ts'],
    // The last two connect to the QDevice and to a guest.
    ignores: ['agent/{node/peers/ask-by-key,os/knock,engine/qdevice/link,guests/details/read-details}.ts'],
    rules: { 'local/no-own-connection': 'error' },
  },
  { files: ['agent/**/*.ts'], ignores: ['agent/guests/gate/gate.ts'], rules: { 'local/no-forged-gate': 'error' } },
  {
    files: ['agent/**/*.ts'],
    ignores: ['agent/guests/ha/resource-actions.ts', 'agent/guests/service/{end-strays,shut-down}.ts'],
    rules: { 'local/no-stop-past-gate': 'error' },
  },
  {
    files: [...GUEST_OPERATIONS, 'agent/cli/guests/{guest-*,qm*,pct,vzdump}.ts'],
    // These record a task that belongs to no guest: a backup job that cannot begin.
    ignores: ['agent/guests/backup/{backup-job,scheduled-backups}.ts'],
    rules: { 'local/no-change-past-gate': 'error' },
  },
  {
    files: ['agent/guests/**/*.ts', 'agent/changes/storage/**/*.ts'],
    ignores: [...NODE_FILES_ONLY, 'agent/guests/container/root/**'],
    rules: { 'local/no-blocking-storage': 'error' },
  },
  {
    files: ['agent/**/*.ts'],
    ignores: ['agent/cli/guests/container-root.ts', 'agent/guests/container/{set-up-root.ts,root/**}'],
    rules: { 'local/no-root-in-process': 'error' },
  },
  {
    files: ['agent/**/*.ts', 'electron/host/**/*.ts'],
    // Its switch has the ports of each kind, and the compiler wants a case for each.
    ignores: ['agent/core/firewall/rules/service-flows.ts'],
    rules: { 'local/no-storage-kind': 'error' },
  },
  { files: ['{agent,electron,renderer}/**/*.{ts,vue}'], rules: { 'local/no-parsed-sentence': 'error' } },
  { files: ['agent/{cli,rpc}/**/*.ts'], rules: { 'local/no-runner-past-gate': 'error' } },
  { files: ['{agent,electron,build}/**/*.ts'], rules: { 'local/no-own-sleep': 'error' } },
  { files: ['**/*.ts'], rules: { 'no-undef': 'off' } },
  {
    files: ['**/*.cjs'],
    languageOptions: { sourceType: 'commonjs' },
    rules: { '@typescript-eslint/no-require-imports': 'off' },
  },
  prettier as Linter.Config,
];

export default config;
