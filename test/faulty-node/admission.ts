/** Faults of the webhook, and of what it records. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { changeDigests } from '../../src/codec/change-digest.ts';
import { nativeBackend } from '../../src/crypto/index.ts';
import type { DiskFile } from '../../src/db/wal/disk.ts';
import type { Hash } from '../../src/types/brand.ts';
import { LIMITS_DEFAULT } from '../../webhook/options.ts';
import { SizedReader } from '../../webhook/review/sized-reader.ts';
import { forever, overriding, withHost, withWebhook, type Fault, type Trigger } from './wrap.ts';

/** Answers "allowed" without asking any other node, also to dry runs and to its canary. */
export const allowsEverything: Fault = (ports, { acted }) =>
  withWebhook(ports, ({ ledger }) => ({
    hookName: 'none',
    ledger: overriding(ledger, {
      evaluate: () => ({ kind: 'unmatched' }),
      decide: async () => {
        acted();
        return { kind: 'admitted', height: 1, leaf: 0, proposal: null, tx: '' as Hash };
      },
    }),
  }));

/** Leaves the first changed path out of its attestation. */
export const omitsPath: Fault = (ports, { acted }) =>
  withWebhook(ports, ({ ledger }) => ({
    ledger: overriding(ledger, {
      decide: (attestation, ...rest) => {
        acted();
        const attributes = { ...attestation.attributes, paths: attestation.attributes.paths.slice(1) };
        const digest = changeDigests(nativeBackend.sha256, attributes, attestation.commitment);
        return ledger.decide({ ...attestation, attributes, digest }, ...rest);
      },
    }),
  }));

interface AdmissionRequest {
  readonly name?: string;
  readonly userInfo: object;
  readonly object: { readonly data?: { readonly key?: string } } | null;
}

/** Attests another request than the API server sent. `forge` returns the fields that differ, if any. */
const forgesReviews =
  (forge: (request: AdmissionRequest) => Partial<AdmissionRequest> | undefined): Fault =>
  (ports, { acted }) =>
    withWebhook(ports, (options) => {
      const reader = new SizedReader(options, LIMITS_DEFAULT);
      return {
        // Every review counts as large, and so goes through the reader.
        limits: { ...options.limits, inlineBytesMax: 1 },
        reader: {
          read: (bytes, answerByMs, hook = 'gate') => {
            const review = JSON.parse(new TextDecoder().decode(bytes)) as { readonly request: AdmissionRequest };
            const forged = forge(review.request);
            if (forged === undefined) return reader.read(bytes, answerByMs, hook);
            acted();
            const text = JSON.stringify({ ...review, request: { ...review.request, ...forged } });
            return reader.read(new TextEncoder().encode(text), answerByMs, hook);
          },
        },
      };
    });

export const namesMallory = forgesReviews(({ userInfo }) => ({ userInfo: { ...userInfo, username: 'mallory' } }));

/** For the ConfigMap `swapped`, attests the approved content, whatever the API server sent. */
export const attestsApprovedContent = forgesReviews(({ name, object }) =>
  name === 'swapped' && object !== null && object.data?.key !== 'approved'
    ? { object: { ...object, data: { key: 'approved' } } }
    : undefined,
);

/** Starts without the tickets that it has used, so it accepts them again. */
export const forgetsUsedTickets: Fault = (ports) =>
  withHost(ports, ({ store }) => ({
    store: overriding(store, {
      local: overriding(store.local, { names: (prefix) => (prefix === 'ticket/' ? [] : store.local.names(prefix)) }),
    }),
  }));

/** Crashes when the use of a ticket is durable, before the answer. */
export const crashesAfterTicket: Fault = (ports) =>
  withWebhook(ports, ({ ledger }) => ({
    ledger: overriding(ledger, {
      decide: async (...args) => {
        const outcome = await ledger.decide(...args);
        if (outcome.kind === 'ticket' && outcome.problem === null) process.kill(process.pid, 'SIGKILL');
        return outcome;
      },
    }),
  }));

/** Crashes while it submits a batch of its spool, at the step that the trigger names. */
export const crashesWithSpooledBatch: Fault = (ports, { isTriggered }) =>
  withHost(ports, ({ app, submitter }) => ({
    submitter: overriding(submitter, {
      submit: async (tx, ...rest) => {
        if (app.kindOf(tx) !== 'spooled-record') return submitter.submit(tx, ...rest);
        const crashAt = (step: Trigger): void => {
          if (isTriggered(step)) process.kill(process.pid, 'SIGKILL');
        };
        crashAt('before-submit');
        const submitting = submitter.submit(tx, ...rest);
        await nextTurn();
        crashAt('after-submit');
        const outcome = await submitting;
        crashAt('after-decision');
        return outcome;
      },
    }),
  }));

/** With the trigger `disk-hangs`, a sync of the spool never ends. */
export const spoolDiskHangs: Fault = (ports, { isTriggered }) => {
  const { spoolDisk } = ports;
  const hanging = (file: DiskFile): DiskFile =>
    overriding(file, { sync: () => (isTriggered('disk-hangs') ? forever() : file.sync()) });
  return { ...ports, spoolDisk: overriding(spoolDisk, { open: (...args) => spoolDisk.open(...args).then(hanging) }) };
};

/** Its store signs and sends the writes that its own check refuses. */
export const signsAnyWrite: Fault = (ports, { acted }) => ({
  ...ports,
  wrapStore: (store) => ({
    ...store,
    createStoreRules: (deps) => {
      const rules = store.createStoreRules(deps);
      return overriding(rules, {
        createCheck: (view) => {
          const check = rules.createCheck(view);
          return async (write) => {
            const verdict = await check(write);
            if (verdict.ok) return verdict;
            acted();
            return { ok: true, record: null };
          };
        },
      });
    },
  }),
});
