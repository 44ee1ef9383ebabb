import { chat } from '../text/markdown.ts';

export const escapeForChat = (name: string): string => chat(name);
