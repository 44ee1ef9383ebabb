import { fault, type Problem } from '../../../../src/client/problems/problem.ts';

/** rclone repeats its destination and its URLs in errors, and either can contain credentials. */
const HIDDEN = '***';
const LENGTH_MAX = 600;
const LOG_PREFIX = /^\d{4}\/\d\d\/\d\d \d\d:\d\d:\d\d +(?:[A-Z]+ *: )?/;
const SECRET_OPTION =
  /^\s*[\w-]*(?:key|secret|pass|token|sas|credentials|connection_string)[\w-]*\s*=\s*(\S.{3,}?)\s*$/gim;

/** `config` is the text of rclone.conf, for a user who may read it. */
export function withoutCredentials(text: string, config = ''): string {
  const secrets = [...config.matchAll(SECRET_OPTION)].map(([, value = '']) => value);
  return secrets
    .reduce((rest, secret) => rest.replaceAll(secret, HIDDEN), text)
    .replace(/(?<=,\w+=)(?:\\?".*?"(?=[,:])|'(?:[^']|'')*'|[^,:\s]+)/g, HIDDEN)
    .replace(/(?<=:\/\/)[^/\s]*@/g, `${HIDDEN}@`)
    .replace(/(?<=:\/\/[^\s?"]*\?)[^\s"]+/g, HIDDEN);
}

/** Its last error, which sums up the earlier ones. */
export function rcloneErrorIn(log: string, config?: string): string {
  const entries = log.split(/\n(?=\d{4}\/\d\d\/\d\d )/);
  const last =
    entries.findLast((entry) => /^\S+ \S+ (ERROR|CRITICAL|NOTICE: Failed|Failed)/.test(entry)) ?? entries.at(-1) ?? '';
  const text = withoutCredentials(last.replace(LOG_PREFIX, ''), config).replace(/\s+/g, ' ').trim();
  return text.length > LENGTH_MAX ? `${text.slice(0, LENGTH_MAX / 2)} ... ${text.slice(-LENGTH_MAX / 2)}` : text;
}

const SCHEDULE = '"On a schedule" in docs/operate/backup.md';
const PROXY = '"Behind a proxy" in docs/reference/network.md';
const IDENTITY = '"With a workload identity" in docs/reference/network.md';

/** The first that matches counts. rclone begins with a HEAD request, whose answer has only a status, and none of S3's error codes. */
const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [/x509:/, `Add the CA certificate of your proxy or storage to the Secret, as in ${PROXY}.`],
  [
    /no EC2 IMDS role|failed to refresh cached credentials/,
    `Check the credentials in rclone.conf, or see ${IDENTITY}.`,
  ],
  [/proxyconnect|dial tcp|no such host/, `Check the address of the storage, and see ${PROXY}.`],
  [
    /corrupted on transfer: md5|Etag differ/,
    'If the bucket has a KMS key, rclone takes its ETags for wrong checksums. Add the lines "global.ignore_checksum = true" and "use_multipart_etag = false" to rclone.conf in the Secret. S3 still checks what it receives.',
  ],
  [
    /\bkms:|\bKMS\./,
    "Check that the bucket's KMS key is enabled, and allow the upload kms:GenerateDataKey and kms:Decrypt on it.",
  ],
  [/uniform bucket-level access/, 'Add the line "bucket_policy_only = true" to rclone.conf in the Secret.'],
  [/NoSuchBucket|CreateBucket|ContainerNotFound/, 'Create the bucket, or correct its name in backup.upload.to.'],
  [
    /AuthorizationHeaderMalformed|StatusCode: 301|HeadObject.*StatusCode: 400/,
    "Check that region in rclone.conf is the bucket's region.",
  ],
  [
    /didn't find section/,
    'backup.upload.to must begin with the name of a section of rclone.conf, in the Secret that backup.upload.secret names.',
  ],
  [
    /immutable file modified/,
    'The destination has another archive of that name. Give each installation its own path in backup.upload.to.',
  ],
  [
    /HeadObject.*StatusCode: 403/,
    'Check the credentials in rclone.conf, and that they may list, read and write the bucket.',
  ],
  [
    /InvalidAccessKeyId|SignatureDoesNotMatch|ExpiredToken|[Cc]redential/,
    `Check the credentials in rclone.conf, or see ${IDENTITY}.`,
  ],
  [/AccessDenied|Error 403|AuthorizationPermissionMismatch/, 'Allow the upload to list, read and write the bucket.'],
];

export function rcloneProblem(what: string, log: string, config: string | undefined): Problem {
  const error = rcloneErrorIn(log, config);
  const [, remedy = `Correct rclone.conf in the Secret, or backup.upload.to. See ${SCHEDULE}.`] =
    REMEDIES.find(([pattern]) => pattern.test(error)) ?? [];
  return fault('rclone-failed', `${what}: ${error}`, remedy);
}
