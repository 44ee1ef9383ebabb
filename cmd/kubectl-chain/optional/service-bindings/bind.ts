import { isDeepStrictEqual } from 'node:util';
import type { V1Secret } from '@kubernetes/client-node';
import { anyOf } from '../../../../src/codec/english.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { durationOption } from '../../core/chain/session.ts';
import { kubeContext } from '../../core/cluster/kubeconfig.ts';
import { checkNamespace } from '../../../../src/review/cluster/resource-types.ts';
import { printOutcome } from '../../core/output/outcome.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { apiTransport } from './api-transport.ts';
import { BrokerClient, type BrokerBinding, type BrokerOptions } from './broker-client.ts';
import { SecretApi } from './secret-api.ts';
import { tell } from '../../core/terminal/tell.ts';
import { inline } from '../../../../src/text/terminal.ts';

const SECRET_TYPE = 'servicebinding.io/kubectl-chain';
const INSTANCE_ANNOTATION = 'kubectl-chain.dev/service-instance';
const REQUEST_TIMEOUT_DEFAULT_MS = 15_000;
const REQUEST_TIMEOUT_MAX_MS = 24 * 3_600_000;

interface UnbindOptions extends BrokerOptions {
  readonly namespace?: string;
  readonly instance?: string;
  readonly output?: string;
}

interface BindOptions extends UnbindOptions {
  readonly plan?: string;
  readonly dailyQuota?: string;
  readonly readNamespace?: readonly string[];
  readonly expiresIn?: string;
  readonly rotate?: boolean;
}

type Ids = Readonly<Record<'service_id' | 'plan_id', string>>;

interface Target {
  readonly namespace: string;
  readonly instance: string;
  readonly broker: BrokerClient;
  /** Connects to the API server. */
  readonly openSecret: () => Promise<{ readonly api: SecretApi; readonly secret: V1Secret | undefined }>;
}

/**
 * Creates an instance and a binding, and writes its credentials in the layout of servicebinding.io. A command that
 * is run again without --rotate, for example after the votes for the Secret, gets the same password.
 */
export async function bind(terminal: Terminal, name: string, options: BindOptions): Promise<void> {
  await withTarget(terminal, name, options, async ({ namespace, instance, broker, openSecret }) => {
    const { api, secret } = await openSecret();
    checkOwner(secret, instance);
    const ids = await provision(broker, namespace, options);
    // From the broker: whoever can edit or delete the Secret must not keep an old password alive.
    const known = (await broker.instance())?.bindings ?? [];
    const { number, credentials, metadata } = await currentServiceBinding(broker, ids, Math.max(0, ...known), options);
    const data = Object.fromEntries(
      Object.entries(credentials).map(([key, value]) => [key, Buffer.from(value).toString('base64')]),
    );
    const isUnchanged = isDeepStrictEqual(data, { ...secret?.data });
    const fresh = { name, annotations: { [INSTANCE_ANNOTATION]: instance } };
    if (!isUnchanged) await api.write({ type: SECRET_TYPE, metadata: secret?.metadata ?? fresh, data });
    // Pods read the new Secret within minutes, so the previous password stays.
    for (const older of known) if (older < number - 1) await broker.delete(ids, older);
    tell(terminal, `note: the password is valid until ${metadata.expires_at}; replace it before that with --rotate`);
    const outcome = secret === undefined ? 'created' : isUnchanged ? 'unchanged' : 'configured';
    await printOutcome(terminal, options, `secret/${name}`, outcome, { instance, expires: metadata.expires_at });
  });
}

/** Revokes even if the API server is down or refuses the deletion, but not if the Secret shows that another instance was meant. */
export async function unbind(terminal: Terminal, name: string, options: UnbindOptions): Promise<void> {
  await withTarget(terminal, name, options, async ({ instance, broker, openSecret }) => {
    const [opened] = await Promise.allSettled([openSecret()]);
    if (opened.status === 'fulfilled') checkOwner(opened.value.secret, instance);
    const { id, plans } = await broker.service();
    const revoked = await broker.delete({
      service_id: id,
      plan_id: (await broker.instance())?.plan ?? plans[0]?.id ?? '',
    });
    const what = `instance ${instance}`;
    tell(terminal, `note: ${revoked ? `the passwords of ${what} are revoked` : `the broker has no ${what}`}`);
    if (opened.status === 'rejected') throw opened.reason;
    const { api, secret } = opened.value;
    if (secret === undefined && !revoked) throw new ChainError('CLI_NOT_FOUND', { what: `secret/${name}` });
    if (secret !== undefined) await api.delete(secret);
    await printOutcome(terminal, options, `secret/${name}`, 'unbound', { instance, revoked });
  });
}

/** Broker and instance come only from the flags: whoever can edit the Secret must not choose where the password of the platform goes, or what it revokes. */
async function withTarget(
  terminal: Terminal,
  name: string,
  options: UnbindOptions,
  body: (target: Target) => Promise<void>,
): Promise<void> {
  if (!/^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/.test(name))
    throw usageError(`"${name}": a name may have only lowercase letters, digits, - and .`);
  checkNamespace(options.namespace);
  const namespace = options.namespace ?? kubeContext(terminal.env, options).namespace;
  const instance = options.instance ?? `${namespace}.${name}`;
  const wantedMs = durationOption('--request-timeout', options.requestTimeout, REQUEST_TIMEOUT_DEFAULT_MS);
  const timeoutMs = Math.min(wantedMs || Infinity, REQUEST_TIMEOUT_MAX_MS);
  const openSecret: Target['openSecret'] = async () => {
    const api = new SecretApi(await apiTransport(terminal, options, timeoutMs), namespace, name);
    return { api, secret: await api.read() };
  };
  const broker = new BrokerClient(terminal, options, instance, timeoutMs);
  await body({ namespace, instance, broker, openSecret }).finally(() => broker.close());
}

/** Creates the instance, or changes what the flags name. */
async function provision(broker: BrokerClient, namespace: string, options: BindOptions): Promise<Ids> {
  const { plan, dailyQuota, readNamespace } = options;
  const { id, plans } = await broker.service();
  const named = plans.find(({ name }) => name === (plan ?? 'notarise'))?.id;
  if (named === undefined) throw usageError(`--plan: must be ${anyOf(plans.map(({ name }) => name))}`);
  if (dailyQuota !== undefined && !/^\d+$/.test(dailyQuota))
    throw usageError(`--daily-quota ${dailyQuota}: must be a whole number`);
  const parameters = {
    ...(dailyQuota && { daily_quota: Number(dailyQuota) }),
    ...(readNamespace && { namespaces: readNamespace }),
  };
  const existing = (await broker.instance())?.plan;
  const ids = { service_id: id, plan_id: plan === undefined ? (existing ?? named) : named };
  if (existing === undefined)
    await broker.provision({ ...ids, parameters: { namespaces: [namespace], ...parameters } });
  else await broker.update({ ...ids, parameters });
  return ids;
}

/** Bindings are numbered from 1. The newest one serves, unless it has expired or the flags ask for another; the next inherits its lifetime. */
async function currentServiceBinding(
  broker: BrokerClient,
  ids: Ids,
  newest: number,
  { rotate, expiresIn }: BindOptions,
): Promise<BrokerBinding & { readonly number: number }> {
  const before = newest === 0 ? undefined : await broker.binding(newest);
  const isValid = before !== undefined && Date.parse(before.metadata.expires_at) > Date.now();
  const lifetime = before?.parameters?.expires_in;
  if (isValid && rotate !== true && (expiresIn ?? lifetime) === lifetime) return { ...before, number: newest };
  const made = await broker.bind(newest + 1, {
    ...ids,
    parameters: { expires_in: expiresIn ?? lifetime },
    // The broker refuses an expired predecessor.
    ...(isValid && { predecessor_binding_id: String(newest) }),
  });
  return { ...made, number: newest + 1 };
}

/** Throws BROKER_SECRET if the Secret exists, and is not that of the instance. */
function checkOwner(secret: V1Secret | undefined, instance: string): void {
  const owner = secret?.type === SECRET_TYPE ? secret.metadata?.annotations?.[INSTANCE_ANNOTATION] : undefined;
  if (secret === undefined || owner === instance) return;
  const problem =
    owner === undefined
      ? 'it already exists, and was not created by `kubectl chain bind`'
      : `the Secret claims to belong to the instance ${inline(owner)}; if that is true, use --instance; otherwise delete the Secret`;
  throw new ChainError('BROKER_SECRET', { secret: `${secret.metadata?.namespace}/${secret.metadata?.name}`, problem });
}
