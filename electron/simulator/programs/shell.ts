/** Runs shell scripts on a simulated machine. It knows only the syntax that our scripts use; the library unbash parses them. */
import {
  parse,
  type AndOr,
  type Command,
  type CompoundList,
  type ParsedScript,
  type PipelineNode,
  type Redirection,
  type Statement,
  type Word,
} from 'unbash';
import {
  absolute,
  codeOf,
  onFile,
  Pipe,
  readFile,
  reasonOf,
  statOrNull,
  type Call,
  type Ending,
  type Program,
  type Write,
} from './call.ts';
import { fieldsOf, patternOf, textOf, type Scope } from './words.ts';

type Node = PipelineNode | AndOr | CompoundList;

/** Unwinds to the loop, function or shell that the builtin leaves. */
class Leave extends Error {
  readonly by: string;

  constructor(by: string) {
    super(by);
    this.by = by;
  }
}

export const sh: Program = (call) => {
  const [flag, script, name = 'sh', ...args] = call.args;
  if (flag !== '-c' || script === undefined) throw new Error('the simulated shell runs only a script after -c');
  const shell = new Shell(call, [name, ...args]);
  return shell.toEnd(() => shell.script(parse(script)));
};

class Shell implements Scope {
  readonly computer: Call['computer'];
  readonly process: Call['process'];
  variables: Map<string, string>;
  parameters: readonly string[];
  status = 0;
  cwd: string;
  #streams: Pick<Call, 'stdin' | 'stdout' | 'stderr'>;
  #umask: number;
  #exported: Set<string>;
  #functions = new Map<string, Node>();
  #keepsFiles = false;
  #atExit = '';
  readonly #jobs: Promise<unknown>[] = [];
  readonly #run: Call['run'];

  constructor({ computer, cwd, env, process, run, stderr, stdin, stdout, umask }: Call, parameters: readonly string[]) {
    [this.computer, this.process, this.cwd, this.parameters] = [computer, process, cwd, parameters];
    [this.#streams, this.#umask, this.#run] = [{ stdin, stdout, stderr }, umask, run];
    this.variables = new Map(Object.entries(env));
    this.#exported = new Set(this.variables.keys());
  }

  async toEnd(work: () => Promise<unknown>): Promise<number> {
    const end = (error: unknown): void => {
      if (error instanceof Leave) return;
      this.#streams.stderr(`sh: ${reasonOf(error)}\n`);
      this.status = 2;
    };
    await work().catch(end);
    const { status } = this;
    if (this.#atExit !== '') await this.script(parse(this.#atExit)).catch(end);
    return status;
  }

  async script({ commands, errors }: ParsedScript): Promise<void> {
    if (errors?.[0] !== undefined) throw new Error(`Syntax error: ${errors[0].message}`);
    await this.#list(commands);
  }

  async outputOf(script: ParsedScript): Promise<string> {
    const pipe = new Pipe();
    this.status = await this.#subshell({ stdout: pipe.write }, (shell) => shell.script(script));
    pipe.end();
    return (await pipe.all()).toString().replace(/\n+$/, '');
  }

  #call(args: readonly string[], more: readonly (readonly [string, string])[] = []): Call {
    const { computer, cwd, process } = this;
    const env = Object.fromEntries([...[...this.variables].filter(([name]) => this.#exported.has(name)), ...more]);
    return { ...this.#streams, args, computer, cwd, env, process, umask: this.#umask, run: this.#run };
  }

  #subshell(streams: Partial<Call>, work: (shell: Shell) => Promise<unknown>): Promise<number> {
    const shell = new Shell({ ...this.#call([]), ...streams }, this.parameters);
    [shell.variables, shell.#functions] = [new Map(this.variables), new Map(this.#functions)];
    [shell.status, shell.#keepsFiles] = [this.status, this.#keepsFiles];
    return shell.toEnd(() => work(shell));
  }

  async #list(statements: readonly Statement[]): Promise<number> {
    if (statements.length === 0) return 0;
    for (const { background, command } of statements) {
      if (background === true) this.#jobs.push(this.#subshell({ stdin: Pipe.of('') }, (shell) => shell.#do(command)));
      else await this.#do(command);
    }
    return this.status;
  }

  async #do(node: Node): Promise<number> {
    if (!this.process.isAlive) throw new Leave('exit');
    return (this.status = await this.#statusOf(node));
  }

  async #statusOf(node: Node): Promise<number> {
    switch (node.type) {
      case 'Command':
        return this.#command(node);
      case 'CompoundList':
        return this.#list(node.commands);
      case 'BraceGroup':
        return this.#do(node.body);
      case 'Subshell':
        return this.#subshell({}, (shell) => shell.#do(node.body));
      case 'Redirected':
        return this.#redirected(node.redirects, () => this.#do(node.command));
      case 'Pipeline': {
        const code = await this.#pipeline(node.commands);
        return node.prefixes.some(({ type }) => type === 'Negation') ? Number(code === 0) : code;
      }
      case 'AndOr':
        for (const [index, command] of node.commands.entries())
          if (index === 0 || (node.operators[index - 1] === '&&') === (this.status === 0)) await this.#do(command);
        return this.status;
      case 'If':
        for (const { clause, then } of [node, ...node.elif]) if ((await this.#do(clause)) === 0) return this.#do(then);
        return node.else === undefined ? 0 : this.#do(node.else);
      case 'While':
        return this.#loop(node.body, async () => ((await this.#do(node.clause)) === 0) === (node.kind === 'while'));
      case 'For': {
        const left = node.wordlist === undefined ? this.parameters.slice(1) : await fieldsOf(this, node.wordlist);
        return this.#loop(node.body, async () => {
          const next = left.shift();
          if (next !== undefined) this.variables.set(node.name.value, next);
          return next !== undefined;
        });
      }
      case 'Case': {
        const word = await textOf(this, node.word);
        for (const { body, pattern } of node.items)
          for (const one of pattern) if ((await patternOf(this, one)).test(word)) return this.#do(body);
        return 0;
      }
      case 'Function':
        this.#functions.set(node.name.value, node.body);
        return 0;
      default:
        throw new Error(`the simulated shell lacks the command ${node.type}`);
    }
  }

  async #pipeline(commands: readonly Node[]): Promise<number> {
    if (commands.length === 1 && commands[0] !== undefined) return this.#do(commands[0]);
    const pipes = commands.slice(1).map(() => new Pipe());
    const codes = commands.map((command, index) => {
      const stdin = pipes[index - 1] ?? this.#streams.stdin;
      const next = pipes[index];
      const stdout = next?.write ?? this.#streams.stdout;
      return this.#subshell({ stdin, stdout }, (shell) => shell.#do(command)).finally(next?.end);
    });
    return (await Promise.all(codes)).at(-1) ?? 0;
  }

  async #loop(body: Node, goesOn: () => Promise<boolean>): Promise<number> {
    let code = 0;
    while (await goesOn()) {
      try {
        code = await this.#do(body);
      } catch (error) {
        if (!(error instanceof Leave) || (error.by !== 'break' && error.by !== 'continue')) throw error;
        code = 0;
        if (error.by === 'break') break;
      }
    }
    return code;
  }

  async #command({ args, name, prefix, redirects }: Command): Promise<number> {
    // An argument of "export" is an assignment to the parser, and a word to the shell.
    const typed = [...(name === undefined ? [] : [name]), ...args];
    const words: string[] = [];
    const assigned: [string, string][] = [];
    for (const one of typed) {
      if (one.type === 'Word') words.push(...(await fieldsOf(this, [one])));
      else words.push(`${one.name}=${await textOf(this, one.value as Word)}`);
    }
    // Without a command the status is that of the last substitution.
    let code = 0;
    for (const one of prefix) {
      if (one.type !== 'Assignment') continue;
      const value = await textOf(this, one.value as Word);
      if (one.text.includes('$(')) code = this.status;
      if (words.length === 0) this.variables.set(one.name, value);
      else assigned.push([one.name, value]);
    }
    if (words.join() === 'exec') return (await this.#redirect(redirects)) ? 0 : 2;
    return this.#redirected(redirects, async () => (words.length === 0 ? code : this.#execute(words, assigned)));
  }

  async #execute(words: readonly string[], assigned: readonly (readonly [string, string])[]): Promise<number> {
    const [name = '', ...args] = words;
    const body = this.#functions.get(name);
    if (body === undefined)
      return codeOf(await this.#builtin(name, args, () => this.#run(this.#call(words, assigned))));
    const { parameters } = this;
    this.parameters = [parameters[0] ?? '', ...args];
    try {
      return await this.#do(body);
    } catch (error) {
      if (error instanceof Leave && error.by === 'return') return this.status;
      throw error;
    } finally {
      this.parameters = parameters;
    }
  }

  async #builtin(name: string, args: readonly string[], otherwise: () => Promise<number>): Promise<Ending> {
    const [first = '', second] = args;
    switch (name) {
      case 'exec':
        this.status = await this.#run(this.#call(args));
        throw new Leave('exit');
      case 'exit':
      case 'return':
      case 'break':
      case 'continue':
        if (first !== '') this.status = Number(first);
        throw new Leave(name);
      case '.':
        await this.script(parse(readFile(this, first).toString()));
        return this.status;
      case 'cd':
        if (statOrNull(this, first)?.isDirectory() !== true) return 2;
        return void (this.cwd = absolute(this, first));
      case 'command':
        return first === '-v' && statOrNull(this, `/usr/bin/${second}`) !== null
          ? this.#streams.stdout(`/usr/bin/${second}\n`)
          : 127;
      case 'export':
        for (const [, key = '', value] of args.map((one) => /^(\w+)(?:=(.*))?$/s.exec(one) ?? [])) {
          this.#exported.add(key);
          if (value !== undefined) this.variables.set(key, value);
        }
        return 0;
      case 'read': {
        const names = args.filter((one) => one !== '-r');
        const line = await this.#streams.stdin.line();
        let rest = (line ?? '').trim();
        for (const [index, key] of names.entries()) {
          const word = index === names.length - 1 ? rest : (rest.split(/\s/, 1)[0] ?? '');
          this.variables.set(key, word);
          rest = rest.slice(word.length).trimStart();
        }
        return line !== null;
      }
      case 'set':
        if (first === '--') this.parameters = [this.parameters[0] ?? '', ...args.slice(1)];
        else if (first === '-C') this.#keepsFiles = true;
        else throw new Error(`the simulated shell lacks "set ${first}"`);
        return 0;
      case 'shift':
        return void (this.parameters = this.parameters.toSpliced(1, Number(first || 1)));
      case 'trap':
        // A signal ends a simulated script at once, as SIGKILL does.
        if (args.includes('EXIT')) this.#atExit = first;
        return 0;
      case 'umask':
        return void (this.#umask = Number.parseInt(first, 8));
      case 'wait':
        return void (await Promise.all(this.#jobs.splice(0)));
      default:
        return otherwise();
    }
  }

  async #redirected(redirects: readonly Redirection[], work: () => Promise<number>): Promise<number> {
    if (redirects.length === 0) return work();
    const before = this.#streams;
    try {
      return (await this.#redirect(redirects)) ? await work() : 2;
    } finally {
      this.#streams = before;
    }
  }

  /** Resolves to false when a file cannot be opened. */
  async #redirect(redirects: readonly Redirection[]): Promise<boolean> {
    for (const one of redirects) {
      if (one.type !== 'Redirect' || one.target === undefined)
        throw new Error('the simulated shell has no here-documents');
      const { descriptor, operator } = one;
      const path = await textOf(this, one.target);
      const output = descriptor?.type === 'FileDescriptor' && descriptor.value === 2 ? 'stderr' : 'stdout';
      try {
        const change = operator.startsWith('<')
          ? { stdin: Pipe.of(path === '/dev/null' ? '' : readFile(this, path)) }
          : {
              [output]:
                operator === '>&' ? this.#streams[path === '2' ? 'stderr' : 'stdout'] : this.#open(path, operator),
            };
        this.#streams = { ...this.#streams, ...change };
      } catch (error) {
        this.#streams.stderr(`sh: cannot open ${reasonOf(error)}\n`);
        return false;
      }
    }
    return true;
  }

  #open(path: string, operator: string): Write {
    if (path === '/dev/null') return () => undefined;
    const flag = operator === '>>' ? 'a' : this.#keepsFiles ? 'wx' : 'w';
    const whole = absolute(this, path);
    onFile(this, whole, (files, own) => files.writeFileSync(own, '', { flag, mode: 0o666 & ~this.#umask }));
    return (data) => onFile(this, whole, (files, own) => files.appendFileSync(own, data));
  }
}
