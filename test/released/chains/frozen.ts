/** Released versions with a recording of their own: its last block, and how many kinds have an effect in it. Never change an entry. */
export const FROZEN = [
  { version: 7, lastBlockId: '85d9e33f3b5b95a6f7f019612ec440c0f255fc657a1091e73c389dec27da35e8', kinds: 55 },
  { version: 8, lastBlockId: '30bf947d880217b719efa7a340fa23313eb4674774e060339f450a03c62e77ea', kinds: 65 },
  { version: 9, lastBlockId: 'ffee7c52303595524f237a1d86572fc68afd9463ea891008d6cc32f7971c5cfa', kinds: 65 },
  { version: 10, lastBlockId: 'a23acb22462629b3eb71cc74943ef0de9f66234dbe90c6c9ce0f2050a520725c', kinds: 65 },
  { version: 11, lastBlockId: '098d4d38a51f40f09fd158bee3db65bcbfed64a5275625937f193c4028ce3c17', kinds: 67 },
];

/** The same for the recordings of one company with replicas. */
export const FROZEN_REPLICAS = [
  { version: 11, lastBlockId: 'c5f632a167413ca6c9cdb806b808e89067e21847ef27a902c1e69cdc2e3e8e42', kinds: 13 },
];

/** Releases with a file of cases, and the hash of its text. Never change an entry. */
export const FROZEN_CASES = [
  { commit: '885e109d', sha256: '22e6c2216a9737ef88bbd4bbb00b062fae21e26d28c0e65bdf3baa40e76373c1' },
  { commit: 'a943ee48', sha256: '853ea657297e16847a2097d73706e4c451bfd6a98d0a415f46013af020b5e4e2' },
  { commit: 'fb6b2fdd', sha256: '5f225b853a1ef0b1d26d9ce3f4ddd44c0770ae2d7da2c1000f18fef2d40ce349' },
];
