/** How the Kubernetes that we compile differs from the older, prebuilt one of `.ci/run`. The shard `on-newest` runs the same files on the former. */
const isPrebuilt = Boolean(process.env['KUBEBUILDER_ASSETS']);

/** Whether the API server knows verbs such as `impersonate:user-info`. */
export const HAS_CONSTRAINED_IMPERSONATION = !isPrebuilt;

/** kubectl 1.34 ignores a path in the variable KUBERC, and takes one only from `--kuberc`. */
export const READS_KUBERC_VARIABLE = !isPrebuilt;

export const MUTATING_POLICY_API = `admissionregistration.k8s.io/${isPrebuilt ? 'v1beta1' : 'v1'}`;

/** An API server needs these arguments to serve that API while it is beta. */
export const MUTATING_POLICY_ARGS: readonly string[] = isPrebuilt
  ? ['--feature-gates=MutatingAdmissionPolicy=true', `--runtime-config=${MUTATING_POLICY_API}=true`]
  : [];
