/** etcd's HTTP endpoints for probes, with the texts of its `server/etcdserver/api/etcdhttp/health.go`. */
import type { KeyValueStore } from '../ports.ts';
import { ETCD_VERSION } from './maintenance.ts';
import { etcdError } from './messages.ts';

export interface HttpAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

type Route = (store: KeyValueStore, query: URLSearchParams) => HttpAnswer | Promise<HttpAnswer>;
/** Returns the reason if the check fails. */
type Check = (store: KeyValueStore) => string | undefined | Promise<string | undefined>;

/** A node listens only once it can read its own copy, and the store has no learners. */
const passes: Check = () => undefined;
const dataCorruption: Check = ({ alarms }) => (alarms.includes('CORRUPT') ? 'alarm activated: CORRUPT' : undefined);
const linearizableRead: Check = (store) =>
  store.barrier().then(
    () => undefined,
    () => etcdError('no-leader').message,
  );

const ROUTES = new Map<string, Route>([
  ['/version', version],
  ['/health', health],
  ...probeRoutes('/livez', { serializable_read: passes }),
  ...probeRoutes('/readyz', {
    data_corruption: dataCorruption,
    serializable_read: passes,
    linearizable_read: linearizableRead,
    non_learner: passes,
  }),
]);

export async function answerHttp(store: KeyValueStore, method: string, target: string): Promise<HttpAnswer> {
  const [path = '', query] = target.split('?');
  const route = ROUTES.get(path);
  if (route === undefined) return reply(404, '404 page not found\n');
  if (method !== 'GET') return reply(405, 'Method Not Allowed\n', { allow: 'GET' });
  return route(store, new URLSearchParams(query));
}

function version(): HttpAnswer {
  const versions = { etcdserver: ETCD_VERSION, etcdcluster: ETCD_VERSION, storage: ETCD_VERSION };
  return reply(200, JSON.stringify(versions), { 'content-type': 'application/json' });
}

async function health(store: KeyValueStore, query: URLSearchParams): Promise<HttpAnswer> {
  const unhealthy = (reason: string): HttpAnswer => reply(503, `${JSON.stringify({ health: 'false', reason })}\n`);
  const alarm = store.alarms.find((name) => !query.getAll('exclude').includes(name));
  if (alarm !== undefined) return unhealthy(`ALARM ${alarm}`);
  if (query.get('serializable') !== 'true' && (await linearizableRead(store)) !== undefined)
    return unhealthy('RAFT NO LEADER');
  return reply(200, JSON.stringify({ health: 'true', reason: '' }));
}

/** One route for all checks, and one for each. */
function probeRoutes(path: string, checks: Readonly<Record<string, Check>>): [string, Route][] {
  const all = Object.entries(checks);
  const included = (query: URLSearchParams) => all.filter(([name]) => !query.getAll('exclude').includes(name));
  return [
    [path, (store, query) => probe(store, query, included(query))],
    ...all.map((one): [string, Route] => [`${path}/${one[0]}`, (store, query) => probe(store, query, [one])]),
  ];
}

async function probe(store: KeyValueStore, query: URLSearchParams, checks: [string, Check][]): Promise<HttpAnswer> {
  const failures = await Promise.all(checks.map(async ([, check]) => check(store)));
  const report = checks
    .map(([name], i) => (failures[i] === undefined ? `[+]${name} ok\n` : `[-]${name} failed: ${failures[i]}\n`))
    .join('');
  if (failures.some((failure) => failure !== undefined)) return reply(503, `${report}\n`);
  return reply(200, `${query.has('verbose') ? report : ''}ok\n`);
}

function reply(status: number, body: string, headers: HttpAnswer['headers'] = {}): HttpAnswer {
  return { status, headers: { 'content-type': 'text/plain; charset=utf-8', ...headers }, body };
}
