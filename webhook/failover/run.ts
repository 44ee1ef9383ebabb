import { listening } from '../../src/config/listen.ts';
import { startFailover, type FailoverOptions } from './failover.ts';

/** After SIGTERM, requests in progress get this long. Nearly all take milliseconds, and the webhook has no address until the next process listens. */
const stopGraceMs = 3_000;

const log = (fields: object, message: string): void =>
  void process.stdout.write(`${JSON.stringify({ ...fields, message })}\n`);

/**
 * Runs the failover as this process, until SIGTERM or SIGINT. Logs JSON lines, one of them with its address when it listens. SIGHUP calls
 * `readOptions` again, and replaces the certificate authorities of the nodes. Throws NODE_PORT_IN_USE, and the errors of `readOptions`.
 */
export async function runFailover(readOptions: () => FailoverOptions): Promise<void> {
  // The first process of a container ignores a signal without a handler.
  let stop: (signal: string) => void = () => process.exit(0);
  for (const signal of ['SIGTERM', 'SIGINT']) process.on(signal, () => stop(signal));

  const options = readOptions();
  const address = `${options.listenHost}:${options.listenPort}`;
  const failover = await listening('the failover', address, startFailover({ ...options, logger: { info: log } }));

  stop = (signal) => {
    // A second signal does not wait.
    stop = () => process.exit(0);
    void failover.stop(stopGraceMs);
    log({ signal }, 'stopping');
  };
  process.on('SIGHUP', () => {
    try {
      failover.trust(readOptions().backends.map(({ probe }) => probe));
      log({}, 'certificate authorities reloaded');
    } catch (error) {
      log({ reason: (error as Error).message }, 'cannot reload the configuration');
    }
  });
  log({ address: failover.address }, 'failover listens');
}
