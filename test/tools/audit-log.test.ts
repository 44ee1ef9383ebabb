import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { readAuditLog } from '../cluster/harness/audit-log.ts';

const eventBy = (username: string) => ({ kind: 'Event', apiVersion: 'audit.k8s.io/v1', user: { username } });
const lineBy = (username: string): string => `${JSON.stringify(eventBy(username))}\n`;

test('a torn write hides no other event of the audit log, wherever it ends', () => {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-audit-log-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const file = join(dir, 'audit.log');
  const torn = lineBy('carol');
  for (let length = 0; length < torn.length; length += 1) {
    const fragment = torn.slice(0, length);
    writeFileSync(file, lineBy('alice') + fragment + lineBy('bob') + fragment);
    expect(readAuditLog(file), fragment).toEqual([eventBy('alice'), eventBy('bob')]);
  }
});
