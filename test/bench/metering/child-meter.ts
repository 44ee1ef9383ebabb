/** The meter of one observer in a process of its own: `child-meter.ts KUBECONFIG BASIS`. Prints one JSON line with its first reading. */
import { KubeHttp } from '../../../src/kube/kube-http.ts';
import { readKubeconfig } from '../../../src/kube/kubeconfig.ts';
import { meterKey, tariffsKey } from '../../../src/modules/metering/state-keys.ts';
import type { Tariff } from '../../../src/modules/metering/types.ts';
import { limitHeapGrowth } from '../../../src/heap.ts';
import { DetectorHealth } from '../../../src/observer/health.ts';
import { ClusterMeter } from '../../../src/observer/metering/meter.ts';
import { alpha, tariffOf } from '../../unit/modules/metering/metered-chain.ts';
import { anonymousBytes } from '../process-usage.ts';
import type { StateKey } from '../../../src/types/brand.ts';

export interface MeterCost {
  readonly objects: number;
  readonly quantities: readonly number[];
  /** Peak of anonymous memory above that before the start. */
  readonly bytes: number;
  readonly cpuMs: number;
}

const WINDOW_MS = 5_000;
const [kubeconfig = '', basis = 'requests'] = process.argv.slice(2);
const warn = (message: string, details: object): void => console.error(message, details);
limitHeapGrowth();

const http = new KubeHttp(() => readKubeconfig(kubeconfig, undefined));
await http.get('/version');
const fromMs = Math.ceil(Date.now() / WINDOW_MS + 1) * WINDOW_MS;
const tariff = tariffOf({ basis: basis as Tariff['basis'], windowMs: WINDOW_MS });
const state = new Map<string, unknown>([
  [tariffsKey('main'), [{ fromMs, tariff, hash: 'tariff' }]],
  [meterKey('main'), { open: { closedUntilMs: fromMs } }],
]);
const before = anonymousBytes(process.pid);
const started = process.cpuUsage();
let peak = before;
setInterval(() => (peak = Math.max(peak, anonymousBytes(process.pid))), 20);

const meter: ClusterMeter = new ClusterMeter({
  cluster: 'main',
  org: alpha,
  namespaces: undefined,
  docs: { get: <T>(key: StateKey<T>) => state.get(key) as T | undefined },
  http,
  local: { json: () => undefined, save: () => undefined },
  health: new DetectorHealth([], { now: () => performance.now(), warn }),
  now: () => Date.now(),
  warn,
  publishReading: async ({ quantities }) => {
    const { user, system } = process.cpuUsage(started);
    const cost: MeterCost = {
      objects: meter.objects,
      quantities,
      bytes: peak - before,
      cpuMs: (user + system) / 1_000,
    };
    meter.stop();
    process.stdout.write(`${JSON.stringify(cost)}\n`, () => process.exit(0));
  },
});
