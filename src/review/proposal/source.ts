import type { ProposalSource } from '../../modules/proposals/types.ts';
import { SOURCE_URL_MAX } from '../../schema/limits.ts';
import { COMMIT_PATTERN, SOURCE_URL_PATTERN } from '../../schema/source.ts';
import { usageError } from '../../errors/usage-error.ts';

export interface SourceFlags {
  readonly source?: string;
  readonly commit?: string;
}

/** No error repeats the URL, which may have a token. Throws CLI_USAGE. */
export function askedSource({ source: url, commit }: SourceFlags): ProposalSource | undefined {
  if (url === undefined && commit !== undefined) throw usageError('--commit needs --source');
  if (url === undefined) return undefined;
  if (url.length > SOURCE_URL_MAX) throw usageError(`--source: at most ${SOURCE_URL_MAX} characters`);
  if (!SOURCE_URL_PATTERN.test(url) || !URL.canParse(url))
    throw usageError(
      '--source must be an http or https URL without a user or password; percent-encode spaces and characters outside ASCII',
    );
  if (commit === undefined) return { url };
  if (!COMMIT_PATTERN.test(commit.toLowerCase()))
    throw usageError('--commit must be the full hash of a commit, as `git rev-parse HEAD` prints it');
  return { url, commit: commit.toLowerCase() };
}

/** Nobody checks that the changes come from there. */
export const sourceText = (source: ProposalSource | undefined): string =>
  source === undefined
    ? ''
    : `${source.url}${source.commit === undefined ? '' : ` at ${source.commit.slice(0, 12)}`} (according to the proposer)`;
