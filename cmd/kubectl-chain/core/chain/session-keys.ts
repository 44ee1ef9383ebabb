import { SESSION_LIFE_MS, sessionSigner } from '../../../../src/client/session-key.ts';
import { requestLifeMs } from '../../../../src/client/signed-request.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import type { Signer } from '../../../../src/ports/crypto.ts';
import type { Session } from './session.ts';
import type { SigningKey } from './signing-key.ts';
import type { Terminal } from '../terminal/terminal.ts';

/** A user who declined is not asked again for each object, but a command that runs for days must recover. */
const RETRY_AFTER_MS = 60_000;

interface Entry {
  readonly signer: Promise<Signer>;
  renewAtMs: number;
}

/** By command, then by chain and key. A session key is never written anywhere. */
const entries = new WeakMap<Terminal, Map<string, Entry>>();

/** The session key for a key in ssh-agent. Undefined for a key file. */
export async function sessionKeyFor(session: Session, key: SigningKey): Promise<Signer | undefined> {
  if (!key.algorithms.includes('sshsig')) return undefined;
  const { terminal, chain } = session;
  const own = entries.get(terminal) ?? new Map<string, Entry>();
  entries.set(terminal, own);
  const id = `${chain.genesisHash} ${key.publicKey}`;
  const known = own.get(id);
  if (known !== undefined && terminal.nowMs() < known.renewAtMs) return known.signer;
  const notAfterMs = terminal.nowMs() + SESSION_LIFE_MS;
  const entry = { signer: certified(session, key, notAfterMs), renewAtMs: notAfterMs - requestLifeMs };
  own.set(id, entry);
  return entry.signer.catch((error: unknown) => {
    entry.renewAtMs = isChainError(error, 'CLI_AGENT') ? terminal.nowMs() + RETRY_AFTER_MS : 0;
    throw error;
  });
}

function certified({ chain }: Session, key: SigningKey, notAfterMs: number): Promise<Signer> {
  return sessionSigner(chain.genesisHash, key.publicKey, notAfterMs, (message) =>
    key.sign(message, 'sshsig', 'let this command read contents and upload drafts'),
  );
}
