import { codecErrors } from './registry/codec.ts';
import { cryptoErrors } from './registry/crypto.ts';
import { consensusErrors } from './registry/consensus.ts';
import { storeErrors } from './registry/store.ts';
import { netErrors } from './registry/net.ts';
import { ledgerErrors } from './registry/ledger.ts';
import { genesisErrors } from './registry/genesis.ts';
import { executionErrors } from './registry/execution.ts';
import { governanceErrors } from './registry/governance.ts';
import { changeErrors } from './registry/change.ts';
import { webhookErrors } from './registry/webhook.ts';
import { apiErrors } from './registry/api.ts';
import { clientErrors } from './registry/client.ts';
import { clusterErrors } from './registry/cluster.ts';
import { nodeErrors } from './registry/node.ts';
import { backupErrors } from './registry/backup.ts';
import { brokerErrors } from './registry/broker.ts';
import { pageErrors } from './registry/page.ts';
import { cliErrors } from './registry/cli.ts';
import { transferErrors } from './registry/transfer.ts';
import type { ErrorEntry } from './define.ts';
import { admissionErrors } from '../modules/admission/errors.ts';
import { baselineErrors } from '../modules/baselines/errors.ts';
import { gapErrors } from '../modules/gaps/errors.ts';
import { clockErrors } from '../modules/clock/errors.ts';
import { committeeErrors } from '../modules/committee/errors.ts';
import { accessErrors } from '../modules/access/errors.ts';
import { emergencyErrors } from '../modules/emergency/errors.ts';
import { engineErrors } from '../modules/engine/errors.ts';
import { findingsErrors } from '../modules/findings/errors.ts';
import { meteringErrors } from '../modules/metering/errors.ts';
import { proposalsErrors } from '../modules/proposals/errors.ts';
import { receiptsErrors } from '../modules/receipts/errors.ts';
import { sharedStoreErrors } from '../modules/store/errors.ts';
import { tasksErrors } from '../modules/tasks/errors.ts';

/** Every code, each once. A code keeps its meaning forever, and the name of a removed one is not used again. */
export const registry = {
  ...codecErrors,
  ...cryptoErrors,
  ...consensusErrors,
  ...storeErrors,
  ...netErrors,
  ...ledgerErrors,
  ...genesisErrors,
  ...executionErrors,
  ...governanceErrors,
  ...admissionErrors,
  ...clockErrors,
  ...gapErrors,
  ...baselineErrors,
  ...committeeErrors,
  ...emergencyErrors,
  ...accessErrors,
  ...engineErrors,
  ...findingsErrors,
  ...meteringErrors,
  ...proposalsErrors,
  ...receiptsErrors,
  ...sharedStoreErrors,
  ...tasksErrors,
  ...changeErrors,
  ...webhookErrors,
  ...apiErrors,
  ...clientErrors,
  ...clusterErrors,
  ...nodeErrors,
  ...backupErrors,
  ...brokerErrors,
  ...pageErrors,
  ...transferErrors,
  ...cliErrors,
} as const;

export type ErrorCode = keyof typeof registry;
export type ErrorPayload<C extends ErrorCode> = (typeof registry)[C] extends ErrorEntry<infer P> ? P : never;
