// The Kubernetes objects that pure directories and webhooks create; the others are in `src/kube/objects.ts`. Each model is imported from its own file: the index
// of the package would bring the types of Node.js into directories that are compiled without them.
import type { V1ObjectMeta } from '@kubernetes/client-node/dist/gen/models/V1ObjectMeta.js';
import type { V1Status } from '@kubernetes/client-node/dist/gen/models/V1Status.js';
import type { V1ValidatingAdmissionPolicy } from '@kubernetes/client-node/dist/gen/models/V1ValidatingAdmissionPolicy.js';
import type { V1ValidatingAdmissionPolicyBinding } from '@kubernetes/client-node/dist/gen/models/V1ValidatingAdmissionPolicyBinding.js';
import type { V1ValidatingWebhook } from '@kubernetes/client-node/dist/gen/models/V1ValidatingWebhook.js';
import type { V1ValidatingWebhookConfiguration } from '@kubernetes/client-node/dist/gen/models/V1ValidatingWebhookConfiguration.js';

/** A model as plain, read-only JSON. The package has dates where the API has texts, and `_default` for `default`. */
export type Wire<T> = T extends { toISOString(): string }
  ? string
  : T extends readonly (infer Item)[]
    ? readonly Wire<Item>[]
    : T extends object
      ? { readonly [Key in keyof T as Key extends `_${infer Name}` ? Name : Key]: Wire<T[Key]> }
      : T;

export type Typed<Model, ApiVersion, Kind> = Wire<Model> & { readonly apiVersion: ApiVersion; readonly kind: Kind };
export type Named<Model, ApiVersion, Kind> = Typed<Model, ApiVersion, Kind> & { readonly metadata: ObjectMeta };

type Admission = 'admissionregistration.k8s.io/v1';

export type ObjectMeta = Wire<V1ObjectMeta> & { readonly name: string };
export type Status = Wire<V1Status>;

export type ValidatingWebhook = Wire<V1ValidatingWebhook>;
export type ValidatingWebhookConfiguration = Named<
  V1ValidatingWebhookConfiguration,
  Admission,
  'ValidatingWebhookConfiguration'
>;
export type ValidatingAdmissionPolicy = Named<V1ValidatingAdmissionPolicy, Admission, 'ValidatingAdmissionPolicy'>;
export type ValidatingAdmissionPolicyBinding = Named<
  V1ValidatingAdmissionPolicyBinding,
  Admission,
  'ValidatingAdmissionPolicyBinding'
>;
