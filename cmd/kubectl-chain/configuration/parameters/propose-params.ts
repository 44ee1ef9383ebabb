import * as z from 'zod';
import { decodeWith } from '../../../../src/codec/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { durationSchema, parameterSchema } from '../../../../src/files/duration.ts';
import { KEY } from '../../../../src/execution/state-keys.ts';
import { PARAM_RANGES } from '../../../../src/ledger/index.ts';
import { valuesKeptInSchema } from '../../../../src/schema/chain.ts';
import type { ChainParams, ConfigPolicy } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { rulesOf, type Rules } from '../../../../src/review/chain/app-version.ts';
import { documentOf, readDocument } from '../../../../src/review/chain/state-documents.ts';
import {
  documentHeader,
  proposeConfig,
  putIfChanged,
  requiredFiles,
  requireVersion,
  type FileOptions,
} from '../../core/config/propose-config.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import { documentsOf } from '../../core/terminal/files.ts';
import { contentError } from '../../core/terminal/home.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';

export function proposeParams(terminal: Terminal, options: FileOptions): Promise<void> {
  const schema = z.discriminatedUnion('kind', [
    z.strictObject({
      ...documentHeader,
      kind: z.literal('ChainParams'),
      spec: z
        .object({ receipts: z.boolean().optional(), valuesKeptIn: valuesKeptInSchema.optional() })
        .catchall(z.unknown()),
    }),
    z.strictObject({
      ...documentHeader,
      kind: z.literal('ConfigPolicy'),
      spec: z.strictObject({
        rule: z.enum(['majority', 'two-thirds', 'all']),
        delay: durationSchema,
        voting: durationSchema,
      }),
    }),
  ]);
  return proposeConfig(terminal, options, async (session) => {
    const { values } = await session.reader.state([KEY.params, KEY.configPolicy]);
    const documents = await documentsOf(terminal, requiredFiles(options), 'ChainParams or ConfigPolicy');
    const rules = await rulesOf(session.reader);
    const changes = documents.flatMap((document): ConfigChange[] => {
      const found = document.check(() => decodeWith(schema, document.value, 'parameters'));
      if (found.kind === 'ConfigPolicy') {
        const { rule, delay: delayMs, voting: votingMs } = found.spec;
        const configPolicy: ConfigPolicy = { rule, delayMs, votingMs };
        return putIfChanged(documentOf(values, KEY.configPolicy), configPolicy, (replaces) => ({
          type: 'config-policy-put',
          configPolicy,
          replaces: requireVersion(replaces, 'the configuration policy'),
        }));
      }
      const before = documentOf(values, KEY.params);
      const { receipts, valuesKeptIn, ...written } = found.spec;
      const unknown = Object.keys(written).find((name) => !Object.hasOwn(PARAM_RANGES, name));
      if (unknown !== undefined)
        throw contentError(document.placeOf(['spec', unknown]), `unknown parameter ${unknown}`);
      const shape = Object.fromEntries(Object.keys(written).map((name) => [name, parameterSchema(name)]));
      const numbers = document.check(() => decodeWith(z.object({ spec: z.object(shape) }), found, 'parameters')).spec;
      if (receipts === false && rules.hasReceipts)
        throw contentError(document.placeOf(['spec', 'receipts']), 'receipts cannot be turned off again');
      const kept = valuesKeptIn && keptIn(valuesKeptIn, rules);
      // A chain can have receipts without the parameter, and its printed parameters must then ask for no vote.
      return paramsPut(before, { ...numbers, ...kept, ...(receipts && !rules.hasReceipts && { receipts }) });
    });
    return changes;
  });
}

export function proposeReceipts(terminal: Terminal, options: SigningOptions): Promise<void> {
  return proposeConfig(terminal, options, async (session) => {
    const rules = await rulesOf(session.reader);
    if (rules.hasReceipts) throw new ChainError('CLI_NOTHING', { what: 'the chain already has receipts' });
    const before = await readDocument(session.reader, KEY.params);
    return paramsPut(before, { receipts: true });
  });
}

/** Throws LEDGER_RULES. */
function keptIn(namespaces: readonly string[], { version }: Rules): Partial<ChainParams> {
  if (namespaces.length > 0 && version < SINCE_VERSION.keptValues)
    throw new ChainError('LEDGER_RULES', { needed: SINCE_VERSION.keptValues, appVersion: version });
  return { valuesKeptIn: [...new Set(namespaces)].toSorted() };
}

function paramsPut(before: ChainParams | undefined, changed: Partial<ChainParams>): ConfigChange[] {
  const { valuesKeptIn = [], ...others } = { ...before, ...changed } as ChainParams;
  // The chain stores no empty list.
  const params = valuesKeptIn.length === 0 ? others : { ...others, valuesKeptIn };
  return putIfChanged(before, params, (replaces) => ({
    type: 'params-put',
    params,
    replaces: requireVersion(replaces, 'the parameters'),
  }));
}
