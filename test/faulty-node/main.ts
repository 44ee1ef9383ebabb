/** `chain-node start` with faults: `main.ts --fault NAME [--fault NAME ...] start --config FILE`. */
import { writeSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { readNodeConfig } from '../../src/config/config.ts';
import { realPorts } from '../../src/node/ports.ts';
import { runNode } from '../../src/node/run.ts';
import { FAULTS, type FaultName } from './faults.ts';
import { actedLine, hasTrigger, setTrigger } from './signals.ts';

const { config = '', fault = [] } = parseArgs({
  options: { config: { type: 'string' }, fault: { type: 'string', multiple: true } },
  allowPositionals: true,
}).values;

let ports = realPorts;
for (const name of fault as FaultName[]) {
  let hasActed = false;
  ports = FAULTS[name](ports, {
    acted: () => {
      if (!hasActed) writeSync(process.stdout.fd, actedLine(name));
      hasActed = true;
    },
    isTriggered: (trigger) => hasTrigger(config, trigger),
    resetTrigger: () => setTrigger(config, 'none'),
  });
}
await runNode(readNodeConfig(config), false, ports);
