/** The version of the chain rules with which each part of them began. `src/ledger/app-version.ts` describes the versions. A released one never changes. */
export const SINCE_VERSION = {
  policiesThatWarn: 2,
  gatesForNamespaces: 2,
  results: 3,
  conditions: 4,
  /** Only members and auditors may read contents. */
  readers: 4,
  /** Keys that a member replaced itself are remembered. */
  formerKeys: 4,
  notarisation: 4,
  /** Brakes, break-glass and frozen keys. */
  emergencies: 4,
  amendments: 4,
  /** Releases for several clusters, and tasks. */
  releases: 5,
  tickets: 5,
  epochs: 6,
  /** The reviews of one command are one use of break-glass or of a ticket. */
  repeatedReviews: 7,
  /** A node can replace its keys only a few times, and this escapes no vote about it. */
  limitedRotations: 7,
  /** Only signatures count as consent, and nobody escapes a vote about itself. */
  signedAuthors: 7,
  /** The first use of an approved result needs the old object or the difference that was reviewed. */
  reviewedBases: 7,
  /** Receipts are a parameter of the chain. The version before always has them. */
  optionalReceipts: 7,
  /** Conditions must compile, and give the values that they give in Kubernetes. */
  typedConditions: 7,
  /** Tariffs, readings and statements. */
  metering: 7,
  /** Comments on proposals. */
  comments: 7,
  /** The role that proposes and does not vote. */
  proposers: 7,
  /** The nodes can keep a cluster in place of etcd. */
  store: 7,
  /** More than 23 validators, and the longer lists and notes that they need. */
  largeCommittees: 7,
  /** A chain can move to CometBFT, and back. */
  engines: 7,
  /** A gate can fail closed only for what policies can reach, and a vote can change what it covers. */
  zones: 8,
  /** Members can sign in OpenSSH's SSHSIG form, also with FIDO and P-256 keys. */
  sshSignatures: 8,
  /** Validators record the blocks that they gave up in a restore. */
  dataLosses: 8,
  /** Overtaken proposals close, and no refusal reopens a rejected change. */
  deadProposals: 8,
  /** The approval of a connection or a token serves only the user whom its review named. */
  boundCallers: 8,
  /** The second step of a recreation does not lapse once the first is used. */
  wholeRecreations: 8,
  /** A write without votes in another served version of a kind voids no approval. */
  servedVersions: 8,
  /** Votes on single exemptions, which end no approval; operators that scale, or write only what they own. */
  exemptions: 8,
  /** What a policy for a whole namespace needs: baselines, types of Secrets, and no votes on evictions or metrics. */
  governedNamespaces: 8,
  /** Every observer knows announcements that hide the secret path of a webhook. */
  concealedPaths: 8,
  /** Several findings of one kind and subject can be open, and each of their objects has its time. */
  separateFindings: 8,
  /** A policy can have the store refuse what controllers did not make from a template. */
  enforcedTemplates: 8,
  /** Access for an incident, and the attribute `scaleTo` that its bounds need. */
  access: 8,
  /** In the store, an exempt ServiceAccount may use any API server, and a refused write spends no break-glass. */
  storeUsers: 8,
  /** Teams, and policies that name who approves. */
  namedApprovers: 8,
  /** Policies can free status reports and harmless mutators; exemptions can follow RBAC, and ask for a token. */
  addOns: 9,
  /** An approval admits what its list of grants says. */
  grants: 9,
  /** Webhooks record no port-forward to a node's own pod, unless a policy is about it. */
  nodeConnections: 9,
  /** The contents of ungoverned writes can have a retention of their own. */
  ungovernedRetention: 9,
  /** No release that lacks the compact schema of the database knows these rules, so a node that uses it loses no way back. */
  compactSchema: 9,
  /** A proposal can name its source, and its proposer can give up an unused approval. */
  pullRequests: 9,
  /** A member cannot obstruct a vote about himself, nor ratify his own acts; no vote leaves too few keys. */
  recusal: 9,
  /** The recovery set can include the writes of members who are on call. */
  recoveryUsers: 9,
  /** Observers say that they are blind also without a release. Earlier plugins would expect heartbeats afterwards. */
  blindObservers: 9,
  /** A validator may ask for a new receipt epoch each minute. The last one to join a new chain asks, and a restore soon after must ask again. */
  quickRenewals: 9,
  /** A cluster record can name users as scheduler or autoscaler. */
  controlPlaneRoles: 10,
  /** Every node reads the body of a proposal that lists the ungoverned changes of its release. */
  ungovernedChanges: 10,
  /** The refusals of different kubectl commands share no proposal. */
  separateCommands: 10,
  /** An object has one accepted state, and an approval gives three rights: apply, roll back, repair drift. */
  rights: 10,
  /** Break-glass can be continued, and no emergency covers token Secrets or Helm's. A supported ratification stays open, and colleagues have a brake each. */
  incidents: 10,
  /** A member who has left is not treated as the deployer of a Helm release that is not yet fully applied. */
  formerDeployers: 11,
  /** The only company of a chain can run its node as four or seven replicas. */
  replicas: 11,
  /** Every node answers a confirming entry, and every observer and plugin knows it and the key in a secret path. */
  confirmedEntries: 11,
  /** Labels, annotations, finalizers and owners that are null or empty count as absent. */
  unsetMetadata: 11,
  /** Applying ends when the change is stored, rights end with a policy or a membership, and no company undoes the release of another one. */
  fewerRights: 11,
  /** The author of an approved throwaway Pod or debug container may attach to it, and delete that Pod. */
  throwawayPods: 11,
  /** A proposal that a refusal opened can be withdrawn until somebody votes on it or claims it. */
  withdrawnRefusals: 11,
  /** A change of exemptions can wait after its approval, so that an uninstall can finish first. */
  delayedExemptions: 11,
  /** A policy can require that the reason of a proposal matches a pattern, and a claim can give that reason. */
  requiredReasons: 11,
  /** A vote can plan a brake, and a proposal can pass it. */
  plannedBrakes: 11,
  /** The refusal of an access, or of another right that a planned brake stops, opens a proposal. */
  stoppedRights: 12,
  /** A vote can name namespaces in which the values of ungoverned writes are kept. */
  keptValues: 12,
  /** A body hides the values that look like passwords, as it hides those of Secrets. */
  hiddenPasswords: 12,
  /** A deletion with a shorter grace period is another change. */
  gracePeriods: 12,
  /** Whoever is not a deployer can write Helm's Secrets only until the rollback deadline. */
  helmSecretDeadlines: 12,
  /** Observers report a lost field, an object that was deleted unseen, and a gate that went back to one entry or an old secret. */
  stricterFindings: 12,
  /** A committee votes on the configuration, and a team can own a namespace. */
  teams: 12,
  /** A chain can have more than 64 policies, and a proposal can name as many. */
  manyPolicies: 12,
  /** A key with the role `directory` freezes members who have left the company, and proposes their removal. */
  leavers: 12,
  /** Members can vote with a passkey on their organisation's page, where a policy allows that. */
  passkeys: 12,
  /** A planned brake can have many periods, and a vote can skip one. */
  weeklyBrakes: 12,
  /** A refusal replaces its user's earlier ones for that object. A full queue costs the user who fills it, and stops no vote on the configuration. */
  loopingControllers: 12,
  /** Rare records link to the previous one of their topic, and the state lists unusual proposals. */
  topics: 12,
  /** A sole validator answers from an open block. Until this vote it may go back to a release that cannot read such a block in its consensus log. */
  openBlocks: 12,
} as const;

/** The rules of the last release. A chain with older rules can only be read, exported, verified, backed up and voted to newer ones. */
export const APP_VERSION_OLDEST_SERVED = 11;

export const isServed = (appVersion: number): boolean => appVersion >= APP_VERSION_OLDEST_SERVED;
