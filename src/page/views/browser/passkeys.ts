/** The two calls of WebAuthn. Bytes travel as base64url, for which older telephones have no built-in function. */

const ES256 = -7;

const textOf = (bytes: ArrayBuffer): string =>
  btoa(String.fromCharCode(...new Uint8Array(bytes)))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replaceAll('=', '');

const bytesOf = (text: string): Uint8Array<ArrayBuffer> =>
  Uint8Array.from(atob(text.replaceAll('-', '+').replaceAll('_', '/')), (character) => character.charCodeAt(0));

export const hasPasskeys = (): boolean => 'PublicKeyCredential' in window;

function needPasskeys(): void {
  if (!hasPasskeys()) throw new DOMException('no WebAuthn', 'NotSupportedError');
}

export interface NewPasskey {
  readonly id: ArrayBuffer;
  readonly publicKey: string;
}

export async function createPasskey({ member = '', org = '', userHandle = '' }: DOMStringMap): Promise<NewPasskey> {
  needPasskeys();
  const credential = (await navigator.credentials.create({
    publicKey: {
      rp: { name: org },
      user: { id: bytesOf(userHandle), name: member, displayName: member },
      // Nobody checks this challenge. The trial signature proves the key instead.
      challenge: crypto.getRandomValues(new Uint8Array(32)),
      pubKeyCredParams: [{ type: 'public-key', alg: ES256 }],
      authenticatorSelection: { residentKey: 'required', requireResidentKey: true, userVerification: 'required' },
    },
  })) as PublicKeyCredential;
  const publicKey = (credential.response as Partial<AuthenticatorAttestationResponse>).getPublicKey?.();
  if (!publicKey) throw new DOMException('no public key', 'NotSupportedError');
  return { id: credential.rawId, publicKey: textOf(publicKey) };
}

/** Without `only`, the device offers its passkeys for this host. */
export async function sign(challenge: string, only?: NewPasskey): Promise<object> {
  needPasskeys();
  const credential = (await navigator.credentials.get({
    publicKey: {
      challenge: bytesOf(challenge),
      userVerification: 'required',
      allowCredentials: only ? [{ type: 'public-key', id: only.id }] : [],
    },
  })) as PublicKeyCredential;
  const response = credential.response as AuthenticatorAssertionResponse;
  return {
    authenticatorData: textOf(response.authenticatorData),
    clientData: textOf(response.clientDataJSON),
    signature: textOf(response.signature),
    ...(response.userHandle && { userHandle: textOf(response.userHandle) }),
  };
}
