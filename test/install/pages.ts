/** Plays sections of the manual in which several people type. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { patternOf, stepsOf } from '../transcript.ts';
import type { People } from './people.ts';

export function section(page: string, title: string): string {
  const sections = readFileSync(join(import.meta.dirname, '..', '..', 'docs', 'install', `${page}.md`), 'utf8').split(
    /^## /m,
  );
  return sections.find((text) => text.startsWith(`${title}\n`)) ?? '';
}

/** There is no terminal, so `--yes` answers the questions that the page shows. */
export async function play(people: Pick<People, 'run'>, text: string): Promise<void> {
  assert.notDeepEqual(stepsOf(text), []);
  for (const { who, command, shown } of stepsOf(text)) {
    const printed = shown.filter((line) => !line.endsWith('[y/N] y'));
    const { code, out } = await people.run(who, printed.length < shown.length ? `${command} --yes` : command);
    assert.equal(code, shown.some((line) => line.startsWith('error:')) ? 1 : 0, `${who}$ ${command}\n${out}`);
    assert.match(out, patternOf(printed), `${who}$ ${command}\n${out}\nlacks:\n${printed.join('\n')}`);
  }
}

/** What the page for one company assumes: Bob, Carol and Ida are no administrators, and RBAC allows Bob's repair. */
export async function signInColleagues(people: People): Promise<void> {
  for (const who of ['bob', 'carol', 'ida']) await people.signIn(who, `${who}@acme.example`);
  await people.must('alice', 'kubectl create clusterrole repairs --verb=create --resource=configmaps');
  await people.must('alice', 'kubectl create clusterrolebinding repairs --clusterrole=repairs --user=bob@acme.example');
}
