/** `npm run bench -- NAME [options]`: figures as JSON lines on stdout, progress on stderr. Never a test: nothing here fails on a time. */
const benches: Readonly<Record<string, () => Promise<(args: readonly string[]) => Promise<void>>>> = {
  commit: async () => (await import('./commit/commit.ts')).benchCommit,
  admission: async () => (await import('./admission/admission.ts')).benchAdmission,
  cluster: async () => (await import('./cluster/cluster.ts')).benchCluster,
  conditions: async () => (await import('./conditions.ts')).benchConditions,
  distant: async () => (await import('./distant.ts')).benchDistant,
  audit: async () => (await import('./audit.ts')).benchAudit,
  report: async () => (await import('./report.ts')).benchReport,
  disk: async () => (await import('./disk.ts')).benchDisk,
  recovery: async () => (await import('./recovery.ts')).benchRecovery,
  restore: async () => (await import('./restore.ts')).benchRestore,
  metering: async () => (await import('./metering/metering.ts')).benchMetering,
  store: async () => (await import('./store/store.ts')).benchStore,
  release: async () => (await import('./release.ts')).benchRelease,
  cli: async () => (await import('./cli/cli.ts')).benchCli,
  daily: async () => (await import('./daily/daily.ts')).benchDaily,
  'who-can': async () => (await import('./who-can.ts')).benchWhoCan,
};

const [name = '', ...args] = process.argv.slice(2);
const load = Object.hasOwn(benches, name) ? benches[name] : undefined;
if (load === undefined) {
  process.stderr.write(
    `${name === '' ? 'which bench?' : `unknown bench ${name};`} known: ${Object.keys(benches).join(', ')}\n`,
  );
  process.exit(1);
}
await (
  await load()
)(args);
process.exit(0);
