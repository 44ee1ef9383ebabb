import * as z from 'zod';
import { openMemberDescriptor, type MemberDescriptor } from '../../../src/client/descriptor.ts';
import { canonicalJson, decodeEnvelope, decodeWith } from '../../../src/codec/index.ts';
import { algorithmOf } from '../../../src/codec/sshsig.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { ChainError } from '../../../src/errors/chain-error.ts';
import type { FileDocument } from '../../../src/files/documents.ts';
import { isProposer } from '../../../src/governance/electors.ts';
import { versionHash } from '../../../src/ledger/version-hash.ts';
import { memberSchema } from '../../../src/schema/chain.ts';
import type { OrgId } from '../../../src/types/brand.ts';
import type { Member, Organisation } from '../../../src/types/chain.ts';
import type { ConfigChange } from '../../../src/types/config-change.ts';
import { SINCE_VERSION } from '../../../src/types/rules.ts';
import { acceptsSshsig, appVersionInForce } from '../chain/app-version.ts';
import { organisations } from '../chain/identity.ts';
import { proposeConfig, putIfChanged, requireVersion, type FileOptions } from '../config/propose-config.ts';
import { apiVersion } from '../output/print.ts';
import { documentsOf } from '../terminal/files.ts';
import { contentError } from '../terminal/home.ts';
import type { Terminal } from '../terminal/terminal.ts';

interface MemberOptions extends FileOptions {
  readonly delete?: readonly string[];
  readonly votesRequired?: readonly string[];
}

/** The format of `kubectl chain members -o yaml`. */
const printedSchema = z.strictObject({
  apiVersion: z.literal(apiVersion),
  kind: z.literal('Member'),
  org: z.string(),
  name: z.string(),
  roles: z.unknown(),
  votesRequired: z.number().int().min(1).optional(),
  key: z.string(),
  keyId: z.string().optional(),
  frozen: z.boolean().optional(),
});

export async function proposeMember(terminal: Terminal, options: MemberOptions): Promise<void> {
  const { filename = [], delete: removed = [], votesRequired = [] } = options;
  const sshKey = filename.find((file) => file.endsWith('.pub'));
  if (sshKey !== undefined)
    throw new ChainError('CLI_SSH_KEY', {
      file: sshKey,
      reason: 'a public key alone does not prove who has it',
      remedy: "The key's owner creates a descriptor: kubectl chain keys import NAME --org ORG --ssh FILE.pub",
    });
  return proposeConfig(terminal, options, async (session, identity) => {
    if (filename.length + removed.length + votesRequired.length === 0)
      throw new ChainError('CLI_USAGE', { problem: 'give -f DESCRIPTOR, --delete ORG/NAME or --votes-required N' });
    const orgs = await organisations(session);
    const memberOf = (org: string, name: string): Member | undefined =>
      orgs.find((one) => one.name === org)?.members.find((member) => member.name === name);
    const added = (await documentsOf(terminal, filename, 'descriptor')).map((document) => memberIn(document, orgs));
    const withToken = added.find(({ isSshsig }) => isSshsig === true);
    if (withToken !== undefined && !(await acceptsSshsig(session.reader)))
      throw new ChainError('CLI_USAGE', {
        problem: `this chain cannot verify the token or card of ${withToken.member.name}: run \`kubectl chain propose upgrade\` first`,
      });
    const puts = added.flatMap(({ org, member }) =>
      putIfChanged(memberOf(org, member.name), member, (replaces): ConfigChange => ({
        type: 'member-put',
        org,
        member,
        replaces,
      })),
    );
    const needsUpgrade =
      added.some(({ member }) => isProposer(member)) &&
      (await appVersionInForce(session.reader)) < SINCE_VERSION.proposers;
    if (needsUpgrade)
      throw new ChainError('CLI_USAGE', {
        problem: 'this chain does not have the role proposer: run `kubectl chain propose upgrade` first',
      });
    const deletions = removed.map((text): ConfigChange => {
      const [org = '', name = ''] = text.split('/');
      const before = memberOf(org, name);
      return {
        type: 'member-delete',
        org: org as OrgId,
        name,
        replaces: requireVersion(
          before === undefined ? null : versionHash(nativeBackend.sha256, before),
          `member/${org}/${name}`,
        ),
      };
    });
    const asked = [...added, ...votesRequired.map((text) => thresholdIn(text, identity.org))];
    const thresholds = thresholdChanges(orgs, asked);
    if (thresholds.length > 0 && (await appVersionInForce(session.reader)) < SINCE_VERSION.signedAuthors)
      throw new ChainError('CLI_USAGE', {
        problem: 'this chain cannot change votesRequired: run `kubectl chain propose upgrade` first',
      });
    // After each single change, the organisation must have enough voters.
    const lowered = thresholds.filter((one) => one.votesRequired < one.from);
    return [...lowered, ...puts, ...thresholds.filter((one) => !lowered.includes(one)), ...deletions];
  });
}

interface RequestedThreshold {
  readonly org: string;
  readonly votesRequired?: number | undefined;
}

function thresholdIn(text: string, own: string): RequestedThreshold {
  const [, org = own, count] = /^(?:([^=]+)=)?([1-9]\d{0,5})$/.exec(text) ?? [];
  if (count === undefined)
    throw new ChainError('CLI_USAGE', { problem: '--votes-required needs N or ORG=N, with a whole number from 1' });
  return { org, votesRequired: Number(count) };
}

/** Every printed member repeats the number of its organisation, so it is enough to edit one of them. */
function thresholdChanges(
  orgs: readonly Organisation[],
  asked: readonly RequestedThreshold[],
): readonly Extract<ConfigChange, { type: 'votes-required-put' }>[] {
  const stated = asked.filter(({ votesRequired }) => votesRequired !== undefined);
  return [...Map.groupBy(stated, ({ org }) => org)].flatMap(([name, own]) => {
    const org = orgs.find((one) => one.name === name);
    if (org === undefined) throw new ChainError('CLI_NOT_FOUND', { what: `organisation ${name}` });
    const { votesRequired: from } = org;
    const [votesRequired, other] = new Set(own.map((one) => one.votesRequired).filter((count) => count !== from));
    if (other !== undefined)
      throw new ChainError('CLI_USAGE', { problem: `votesRequired of ${name} is both ${votesRequired} and ${other}` });
    return votesRequired === undefined ? [] : [{ type: 'votes-required-put', org: org.name, from, votesRequired }];
  });
}

/** A descriptor proves that its author has the key. For a registered key this was proven before, so a printed member with other roles is accepted too. */
function memberIn(
  document: FileDocument,
  orgs: readonly Organisation[],
): MemberDescriptor & RequestedThreshold & { readonly isSshsig?: boolean } {
  if ((document.value as { readonly kind?: unknown }).kind !== 'Member') {
    const line = canonicalJson(document.value);
    const opened = openMemberDescriptor(document.placeOf([]).file, line);
    const { signatures } = decodeEnvelope(line, { bytesMax: line.length });
    return { ...opened, isSshsig: signatures.some(({ sig }) => algorithmOf(sig) === 'sshsig') };
  }
  const printed = document.check(() => decodeWith(printedSchema, document.value, 'Member'));
  const { name, key, roles } = printed;
  const member = document.check(() => decodeWith(memberSchema, { name, key, roles }, 'Member'));
  const org = orgs.find((one) => one.name === printed.org);
  if (org?.members.some((one) => one.name === name && one.key === key) !== true)
    throw contentError(
      document.placeOf(['key']),
      `the key is not registered for ${printed.org}/${name}; to add a new key, use the descriptor from kubectl chain keys generate`,
    );
  return { org: org.name, member, votesRequired: printed.votesRequired };
}
