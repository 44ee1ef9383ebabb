import 'reflect-metadata';
import { KeyObject } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Pkcs10CertificateRequestGenerator } from '@peculiar/x509';
import { expect } from 'vitest';
import type { Playground } from '../../../tools/playground/playground.ts';
import { Actor } from './actor.ts';

export const CERTIFICATES = 'certificates.k8s.io';
export const CLIENT_SIGNER = 'kubernetes.io/kube-apiserver-client';
const REQUESTS = `/apis/${CERTIFICATES}/v1/certificatesigningrequests`;

/** The actor requests and approves a certificate in the name of `user`, and the controller manager signs it. */
export async function issueCertificate(playground: Playground, actor: Actor, user: string): Promise<Actor> {
  const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
  const keys = await crypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const request = await Pkcs10CertificateRequestGenerator.create({
    name: `CN=${user}`,
    keys,
    signingAlgorithm: algorithm,
  });
  const spec = { request: btoa(request.toString('pem')), signerName: CLIENT_SIGNER, usages: ['client auth'] };
  const path = `${REQUESTS}/${actor.user}`;
  await actor.send('POST', REQUESTS, { metadata: { name: actor.user }, spec });
  await actor.patch(`${path}/approval`, { status: { conditions: [{ type: 'Approved', status: 'True' }] } });
  const signed = async () => (await actor.send<{ status: { certificate?: string } }>('GET', path)).status.certificate;
  await expect.poll(signed).toBeDefined();
  const files = { certFile: join(playground.dir, 'issued.crt'), keyFile: join(playground.dir, 'issued.key') };
  writeFileSync(files.certFile, (await signed())!, 'base64');
  writeFileSync(files.keyFile, KeyObject.from(keys.privateKey).export({ type: 'pkcs8', format: 'pem' }));
  return Actor.ofCertificate(playground, user, files);
}
