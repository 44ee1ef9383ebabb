// A member is mapped to exact user names. Some logins give a name that does not stand for one person for long.
import { usageError } from '../../errors/usage-error.ts';

const ASSUMED_ROLE = /^arn:aws[\w-]*:sts::\d+:assumed-role\/([^/]+)\/(.+)$/;
/** IAM Identity Center sets the session name to the person's own name. */
const SINGLE_SIGN_ON_ROLE = /^AWSReservedSSO_/;
/** Also at the end of another name, because an access entry can contain the session name. */
const GENERATED_SESSION = /(?:^|[:/])(?:botocore-session|aws-(?:go-)?sdk[\w-]*|GitLabRunner-\d+)-\d+$/;
const SHARED_SESSION = /(?:^|[:/])(?:EKSGetTokenAuth|GitHubActions)$/;
/** A time, the number of a job, a UUID or an EC2 instance. */
const SERIAL = /\d{9}|[0-9a-f]{8}(?:-[0-9a-f]{4}){3}|^i-[0-9a-f]{8,17}$/;
const AKS_LOCAL_USERS = ['masterclient', 'clusterAdmin', 'clusterUser'];
/** Installers write these into one kubeconfig for all administrators. */
const INSTALLER_USERS = [
  'kubernetes-admin',
  'kubernetes-super-admin',
  'kube-admin',
  'kube:admin',
  'kubeadmin',
  'system:admin',
];

const CHANGES =
  'has a session name that changes at each login, so break-glass and access to the node will stop working';
const SHARED =
  'is shared by everybody who logs in this way, so each of them counts as this member and can use their break-glass';
const AWS_REMEDY =
  'Use IAM Identity Center, or set role_session_name in the AWS profile and require it with sts:RoleSessionName in the trust policy of the role. Then map that name';

/** Why this name is a poor one for a person, and the remedy; undefined if nothing is known against it. Not escaped. */
export function userNameWarning(user: string): string | undefined {
  const problem = problemOf(user);
  return problem && `the Kubernetes user ${user} ${problem}`;
}

function problemOf(user: string): string | undefined {
  if (isPattern(user))
    return 'is not treated as a pattern: it matches only this exact name. Map the name that `kubectl auth whoami` shows';
  if (isSingleSignOn(user)) return undefined;
  if (changesAtEachLogin(user)) return `${CHANGES}. ${AWS_REMEDY}`;
  if (SHARED_SESSION.test(user)) return `has a session name that ${SHARED}. ${AWS_REMEDY}`;
  if (AKS_LOCAL_USERS.includes(user))
    return `${SHARED}. Turn on Microsoft Entra ID for the cluster, and map each person's own name`;
  if (INSTALLER_USERS.includes(user)) return `${SHARED}. Give each person a login of their own, and map that name`;
  return undefined;
}

/** Its member will not get this name again. */
export function changesAtEachLogin(user: string): boolean {
  if (isPattern(user) || isSingleSignOn(user)) return false;
  const [, , session = ''] = ASSUMED_ROLE.exec(user) ?? [];
  return GENERATED_SESSION.test(user) || SERIAL.test(session);
}

const isSingleSignOn = (user: string): boolean => SINGLE_SIGN_ON_ROLE.test(ASSUMED_ROLE.exec(user)?.[1] ?? '');

/** The login of a cluster's installer, which an administrator has beside a personal one. */
export const isInstallerUser = (user: string): boolean =>
  ['admin', ...INSTALLER_USERS, ...AKS_LOCAL_USERS].includes(user);

/** For a name that is right only if the platform enforces it, which no Kubernetes API shows. */
export function userNameNote(user: string): string | undefined {
  const [, role] = ASSUMED_ROLE.exec(user) ?? [];
  if (role === undefined || isSingleSignOn(user) || problemOf(user) !== undefined) return undefined;
  return `whoever may assume the role ${role} can choose this session name, unless its trust policy has a condition on sts:RoleSessionName`;
}

const isPattern = (user: string): boolean => /\*|\{\{\w+\}\}/.test(user);

/** Throws CLI_USAGE. */
export function refuseWildcard(user: string): void {
  if (isPattern(user))
    throw usageError(
      `Kubernetes user ${user}: a wildcard cannot identify a person, because colleagues would match it too. Give the exact name that \`kubectl auth whoami\` shows; if that changes at each login, see docs/guides/people.md#user-names`,
    );
}
