/** These scenarios share one committee, because its start costs as much as each of them. They run in this order. */
import './processes/pause.ts';
import './processes/shared-key.ts';
import './processes/feed.ts';
import './processes/kill.ts';
// Loses data on purpose.
import './processes/checker.ts';
