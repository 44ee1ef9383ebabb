import { REMARK_REASON_MAX } from '../../../../src/modules/metering/formats.ts';
import { LABEL_PATTERN } from '../../../../src/schema/scalars.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import { identityOf, signAndSubmit } from '../../core/chain/identity.ts';
import { withSession } from '../../core/chain/session.ts';
import { proposeConfig } from '../../core/config/propose-config.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import { printOutcome } from '../../core/output/outcome.ts';
import { confirm } from '../../core/terminal/confirm.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { parseAmount, refuseFlag } from '../../../../src/review/configuration/others/amounts.ts';
import { descriptionOf } from './statement-text.ts';
import { provenStatement } from './statement.ts';
import { tell } from '../../core/terminal/tell.ts';

export async function dispute(
  terminal: Terminal,
  word: string,
  options: SigningOptions & { readonly line: string },
): Promise<void> {
  const reason = reasonOf(options);
  await withSession(terminal, options, async (session) => {
    const identity = await identityOf(session, options);
    const { cluster, period, lines, tariff } = (await provenStatement(session, word)).found;
    const line = /^\d+$/.test(options.line) ? Number(options.line) : 0;
    const disputed = lines[line - 1];
    if (disputed === undefined) throw refuseFlag('--line')(`the statement has ${lines.length} lines, numbered from 1`);
    const { payer, provider, amount } = disputed;
    tell(terminal, `${payer} owes ${provider} ${amount} ${tariff.currency}: ${descriptionOf(disputed)}`);
    const [name, as] = [`statement/${period}`, `${identity.org}/${identity.member.name}`];
    if (options.dryRun === true)
      return printOutcome(terminal, options, name, `line ${line} would be disputed as ${as} (dry run)`);
    await confirm(terminal, options, `dispute this line as ${as}`);
    const { index } = await signAndSubmit(session, identity, { kind: 'dispute', cluster, period, line, reason });
    return printOutcome(terminal, options, name, `line ${line} disputed`, { line, record: index });
  });
}

interface CorrectionOptions extends SigningOptions {
  readonly payer: string;
  readonly provider: string;
  readonly credit?: string;
  readonly charge?: string;
}

export function proposeCorrection(terminal: Terminal, word: string, options: CorrectionOptions): Promise<void> {
  const { credit, charge } = options;
  if ((credit === undefined) === (charge === undefined)) throw usageError('use exactly one of --credit and --charge');
  const reason = reasonOf(options);
  const [payer, provider] = [orgOf('--payer', options.payer), orgOf('--provider', options.provider)];
  return proposeConfig(terminal, options, async (session) => {
    const { cluster, period, tariff } = (await provenStatement(session, word)).found;
    const { currency } = tariff;
    const amount =
      credit === undefined
        ? parseAmount(charge ?? '', currency, refuseFlag('--charge'))
        : `-${parseAmount(credit, currency, refuseFlag('--credit'))}`;
    return [{ type: 'correction-put', cluster, correction: { period, payer, provider, amount, currency, reason } }];
  });
}

function orgOf(flag: string, name: string): OrgId {
  if (!LABEL_PATTERN.test(name)) throw refuseFlag(flag)(`there is no organisation ${name}`);
  return name as OrgId;
}

function reasonOf(options: SigningOptions): string {
  const reason = options.reason?.trim() ?? '';
  if (reason === '' || reason.length > REMARK_REASON_MAX)
    throw refuseFlag('--reason')(`give a reason of at most ${REMARK_REASON_MAX} characters`);
  return reason;
}
