import { entry } from '../../errors/define.ts';

export const emergencyErrors = {
  GOVERNANCE_BRAKE: entry<{ org: string; until: string }>(
    403,
    (p) => `${p.org} has stopped such changes until ${p.until}`,
    'To see who engaged the brake and why, run kubectl chain status. A vote can release the brake: kubectl chain propose brake --release ORG, or --release ID for a planned one. To let one change pass a planned brake, propose it with --pass-brake ID.',
  ),
  GOVERNANCE_BRAKE_AGAIN: entry<{ org: string; hours: number }>(
    409,
    (p) => `${p.org} may not engage the brake again for another ${p.hours} h`,
    'Ask a colleague (or, with several companies, another organisation) to engage the brake, or extend the last brake by vote: kubectl chain propose brake --extend ORG --for 1h.',
  ),
  GOVERNANCE_BRAKE_REACH: entry<{ reason: string }>(
    403,
    (p) => `this brake reaches too far: ${p.reason}`,
    'Use -n to name only the namespaces of one of your teams, or only namespaces that no team owns. For any other brake, ask the team, a member of the committee or an operator.',
  ),
  GOVERNANCE_BRAKE_UNKNOWN: entry<{ brake: number }>(
    404,
    (p) => `there is no planned brake/${p.brake}: it has ended, or no vote has approved it yet`,
    'To list current and upcoming brakes, run: kubectl chain status.',
  ),
  GOVERNANCE_BREAK_GLASS: entry<{ org: string }>(
    403,
    (p) => `${p.org} made this change without votes`,
    'The other members vote on the change afterwards: kubectl chain proposals.',
  ),
  GOVERNANCE_BREAK_GLASS_REFUSED: entry<{ org: string; reason: string }>(
    409,
    (p) => `cannot open or close the break-glass of ${p.org}: ${p.reason}`,
    'To see which break-glass is open and which incidents are waiting for a vote, run: kubectl chain status.',
  ),
  GOVERNANCE_BREAK_GLASS_REFUNDED: entry<{ proposal: number }>(
    409,
    (p) =>
      `the vote on proposal ${p.proposal} was cancelled and its break-glass is open again, because the last change that the break-glass allowed was not stored`,
    'No action needed: another vote begins when the break-glass ends.',
  ),
  GOVERNANCE_BREAK_GLASS_CONTINUED: entry<{ proposal: number }>(
    409,
    (p) => `the incident of proposal ${p.proposal} has been continued, so its break-glass is open again`,
    'No action needed: one vote on the whole incident begins when the break-glass ends.',
  ),
  GOVERNANCE_TICKET: entry<{ ticket: string; reason: string }>(
    403,
    (p) => `ticket ${p.ticket} cannot be used: ${p.reason}`,
    'If the ticket does not cover the change, make the change for which it was issued. Otherwise, prepare another ticket and repeat your change: kubectl chain breakglass use.',
  ),
  GOVERNANCE_TICKET_TWICE: entry<{ ticket: string; org: string }>(
    409,
    (p) => `the node of ${p.org} admitted two changes with ticket ${p.ticket}`,
    'Find out whether the node lost its data, or whether somebody changed its binary: kubectl chain status.',
  ),
};
