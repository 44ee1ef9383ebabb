import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../../tools/playground/paths.ts';

/** The commands of a section of a page, by the names given in their order. A command that is added there fails the test until somebody types it. */
export function commandsOf<Name extends string>(
  title: string,
  names: readonly Name[],
  page = 'README.md',
): Record<Name, string> {
  const sections = readFileSync(join(ROOT, page), 'utf8').split(/^## /m);
  const section = sections.find((text) => text.startsWith(`${title}\n`)) ?? '';
  const commands = [...section.matchAll(/^```\n(.*?)\n```$/gms)]
    .flatMap(([, block = '']) => block.replaceAll(/\\\n */g, '').split('\n'))
    .map((line) => line.replace(/ +#.*/, ''));
  assert.equal(commands.length, names.length, `"${title}" has these commands:\n${commands.join('\n')}`);
  return Object.fromEntries(names.map((name, i) => [name, commands[i]])) as Record<Name, string>;
}

export const readme = {
  ...commandsOf('Install it on a cluster', ['release', 'loadImage', 'installPlugin', 'generateKey', 'init', 'join']),
  ...commandsOf('Use it', ['proposeChange', 'approve']),
};

export const PRODUCTION_PAGE = 'docs/install/production.md';

export const checklist = {
  ...commandsOf('1. Have three members', ['members'], PRODUCTION_PAGE),
  ...commandsOf('2. Prepare for the night', ['onCall', 'mayRepair', 'install'], PRODUCTION_PAGE),
  ...commandsOf('3. Run four replicas', ['scale'], PRODUCTION_PAGE),
  ...commandsOf('4. Back up', ['rcloneSecret', 'upload'], PRODUCTION_PAGE),
  ...commandsOf('5. Hear from the node', ['heartbeat', 'chat'], PRODUCTION_PAGE),
  ...commandsOf("6. Restrict the webhook's port", ['checkPort', 'restrictPort'], PRODUCTION_PAGE),
  ...commandsOf('7. Keep controllers working', ['governWarning', 'governEnforcing'], PRODUCTION_PAGE),
  ...commandsOf('8. Check the result', ['whoCan', 'check'], PRODUCTION_PAGE),
};

const UPGRADE_PAGE = 'docs/operate/upgrade.md';

export const upgrade = {
  ...commandsOf('1. Back up', ['backUp'], UPGRADE_PAGE),
  ...commandsOf('2. Load the image and install the plugins', ['loadImage', 'installPlugin'], UPGRADE_PAGE),
  ...commandsOf('3. Upgrade the node', ['node'], UPGRADE_PAGE),
  ...commandsOf('4. Update the gate', ['gate'], UPGRADE_PAGE),
  ...commandsOf('5. Vote for the new rules', ['proposeRules', 'approveRules'], UPGRADE_PAGE),
  ...commandsOf('6. Run four replicas', ['scale', 'approveScale'], UPGRADE_PAGE),
  ...commandsOf('7. Check the result', ['status', 'check', 'findings', 'backUpAgain'], UPGRADE_PAGE),
  ...commandsOf('Name a committee', ['committee', 'clusterWide'], UPGRADE_PAGE),
  ...commandsOf('Go back', ['goBack'], UPGRADE_PAGE),
  ...commandsOf(
    'Restore a backup from before the upgrade',
    ['restore', 'acceptLoss', 'restoredGate', 'oldImage', 'oldGate'],
    UPGRADE_PAGE,
  ),
};
