/** Rules for the totem section: encryption, transport and interfaces (totemconfig.c). */
import { transportOf } from '../defaults.ts';
import { setValue } from '../edits.ts';
import { toEncryptedKnet } from '../encrypted-knet.ts';
import { encryptionOf } from '../encryption.ts';
import { model, wholeNumber, linksOf } from '../model.ts';
import { type Entry, entryAt, nameRange, sectionsAt, valueRange, placeOfKey } from '../syntax.ts';
import { checkBundled } from './bundled.ts';
import { editing, type Fix, type Report, type Subject, removingLine, removingLines, replacing } from './report.ts';

export function checkTotem(subject: Subject, report: Report): void {
  const { document, dialect } = subject;
  const transport = transportOf(subject);
  checkEncryption(subject, transport, report);
  const rrpMode = entryAt(document, 'totem', 'rrp_mode');
  if (rrpMode !== null && (dialect === 'corosync3' || (dialect === 'bundled' && transport === 'knet'))) {
    const isBundled = dialect === 'bundled';
    (rrpMode.value === 'none' ? report.info : report.warn)({
      rule: 'rrp-ignored',
      at: placeOfKey(document, 'totem', 'rrp_mode'),
      message: `${isBundled ? 'The knet transport' : 'Corosync 3'} ignores rrp_mode.`,
      why: isBundled
        ? 'With knet, link_mode controls how multiple links are used.'
        : 'Corosync 3 provides redundancy through multiple knet links instead.',
      fix: removingLine(rrpMode),
    });
  }
  if (dialect === 'bundled') checkBundled(subject, transport, report);
  checkInterfaces(subject, transport, report);
}

/** Moves the file to encrypted knet. An apply creates the authkey where the nodes need one. */
export function switchingToKnet({ dialect, document }: Pick<Subject, 'dialect' | 'document'>): Fix | null {
  const converted = toEncryptedKnet(document.text, dialect);
  const title = transportOf({ dialect, document }) === 'knet' ? 'Turn on encryption' : 'Switch to encrypted knet';
  return converted.ok ? editing(title, document, () => converted.value.text) : null;
}

function checkEncryption(subject: Subject, transport: string, report: Report): void {
  const { builds, document, dialect } = subject;
  const { totem } = model(document);
  const at = (name: string) => placeOfKey(document, 'totem', name);
  const { cipher, hash } = encryptionOf(totem, dialect, builds);
  if (cipher !== 'none' && hash === 'none') {
    report.error({
      rule: 'cipher-needs-hash',
      at: at(totem.cryptoCipher === null ? 'secauth' : 'crypto_cipher'),
      message: 'Encryption needs a crypto_hash other than none.',
      why: 'Corosync rejects the file.',
      fix: editing('Set "crypto_hash: sha256"', document, (text) => setValue(text, 'totem', 'crypto_hash', 'sha256')),
    });
  }
  const asked = encryptionOf(totem, dialect);
  if (dialect === 'corosync3' && transport !== 'knet' && (asked.cipher !== 'none' || asked.hash !== 'none')) {
    report.error({
      rule: 'crypto-needs-knet',
      at: at(totem.secauth === 'on' ? 'secauth' : totem.cryptoCipher === null ? 'crypto_hash' : 'crypto_cipher'),
      message: `Corosync 3 supports encryption only with the knet transport, not with ${transport}.`,
      why: 'Corosync 3 rejects the file. Corosync 2 accepts this combination: if the cluster runs Corosync 2 (SLES 12 and 15, RHEL 7), validate the file for that version.',
      fix: switchingToKnet(subject),
    });
  }
}

function checkInterfaces({ document, dialect }: Subject, transport: string, report: Report): void {
  const used = linksOf(document);
  for (const section of sectionsAt(document, 'totem.interface')) {
    const find = (name: string): Entry | undefined => section.entries.findLast((entry) => entry.name === name);
    const link = dialect === 'corosync2' ? undefined : find('linknumber');
    const ring = dialect === 'bundled' ? (find('ringnumber')?.value ?? null) : null;
    const number = wholeNumber(link?.value ?? null) ?? wholeNumber(ring) ?? 0;
    if (number > 7 && link !== undefined && section.entries.some((entry) => entry !== link)) {
      report.error({
        rule: 'link-number',
        at: valueRange(link),
        message: 'The link number must be from 0 to 7.',
        why: 'Corosync rejects the file at startup.',
      });
    }
    const ringnumber = find('ringnumber');
    if (ringnumber !== undefined && dialect === 'corosync3' && ringnumber.value !== '0') {
      report.warn({
        rule: 'ringnumber-ignored',
        at: nameRange(ringnumber),
        message: `Corosync 3 ignores ringnumber, so this section configures link ${number}.`,
        why: 'In Corosync 3 the key is linknumber.',
        fix:
          link === undefined
            ? replacing('Change to "linknumber"', nameRange(ringnumber), 'linknumber')
            : removingLine(ringnumber),
      });
    }
    const ttl = find('ttl');
    if (ttl !== undefined && wholeNumber(ttl.value) !== 1 && wholeNumber(ttl.value) !== null && transport !== 'udp') {
      report.error({
        rule: 'ttl-needs-udp',
        at: valueRange(ttl),
        message: 'ttl can be set only with the udp transport.',
        why: 'Corosync does not start with this setting.',
        fix: removingLine(ttl),
      });
    }
    const priority = find('knet_link_priority');
    if (priority !== undefined && ![0, 1, null].includes(wholeNumber(priority.value)) && transport !== 'knet') {
      report.error({
        rule: 'priority-needs-knet',
        at: valueRange(priority),
        message: 'knet_link_priority can be set only with the knet transport.',
        why: 'Corosync rejects the file.',
        fix: removingLine(priority),
      });
    }
    if (
      dialect !== 'corosync2' &&
      number <= 7 &&
      used.length > 0 &&
      !used.includes(number) &&
      // With transport udp Corosync accepts a section that has only a port (seen).
      section.entries.some((entry) => entry !== link && !(transport === 'udp' && entry.name === 'mcastport'))
    ) {
      report.error({
        rule: 'interface-without-link',
        at: nameRange(section),
        message: `No node has an address on link ${number}.`,
        why: 'Corosync rejects an interface section for a link without addresses.',
        fix: section.closeLine === null ? null : removingLines('Remove the section', section.line, section.closeLine),
      });
    }
  }
}
