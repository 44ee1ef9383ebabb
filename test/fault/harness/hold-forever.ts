// Opens a store and keeps it until it is killed; prints "open" or the code of the error.
import { isChainError } from '../../../src/errors/chain-error.ts';
import { openDatabase } from '../../../src/db/index.ts';
import type { Hash } from '../../../src/types/brand.ts';

const [dir = '', chain = ''] = process.argv.slice(2);
try {
  const store = await openDatabase(dir, { chain: chain as Hash });
  setInterval(() => store.lastHeight(), 1_000);
  console.log('open');
} catch (error) {
  console.log(isChainError(error) ? error.code : String(error));
}
