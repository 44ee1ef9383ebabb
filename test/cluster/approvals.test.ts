/** These scenarios share one playground, because its start costs as much processor time as half of them. They run in this order. */

// Expects no proposals of others.
import './approvals/gitops.ts';
// Starts the minute that observers wait before they report a change as not stored; `freed-approvals.ts` needs its end.
import './approvals/stopped-changes.ts';
import './approvals/results.ts';
import './approvals/reviewed-base.ts';
import './approvals/exact-approval.ts';
import './approvals/bundle.ts';
import './approvals/exported.ts';
import './approvals/freed-approvals.ts';
import './approvals/one-command.ts';
// Its policy matches nearly everything.
import './approvals/release.ts';
// Leaves one node lying and one stopped.
import './approvals/lying-result.ts';
