/*
 * A SecurityKeyProvider (sk-api.h of OpenSSH 9.1 and later) without hardware, so that OpenSSH itself
 * encodes FIDO keys and signatures. The key handle is the private key, and every touch is granted.
 */
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <openssl/x509.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

enum { SK_ECDSA, SK_ED25519 };

struct bytes { uint8_t *data; size_t length; };
struct enrolled { uint8_t flags; struct bytes key, handle, signature, certificate, authdata; };
struct assertion { uint8_t flags; uint32_t counter; struct bytes r, s; };

uint32_t sk_api_version(void) { return 0x000a0000; }

int sk_load_resident_keys(void) { return -2; }

int sk_enroll(uint32_t alg, const uint8_t *challenge, size_t challenge_length, const char *application,
              uint8_t flags, const char *pin, void *options, struct enrolled **out) {
  EVP_PKEY *key = alg == SK_ECDSA ? EVP_EC_gen("P-256") : EVP_PKEY_Q_keygen(NULL, NULL, "ED25519");
  struct enrolled *made = *out = calloc(1, sizeof *made);
  made->flags = flags;
  made->key.data = malloc(65);
  made->signature.data = malloc(1);
  made->handle.length = i2d_PrivateKey(key, &made->handle.data);
  return EVP_PKEY_get_octet_string_param(key, "pub", made->key.data, 65, &made->key.length) == 1 ? 0 : -1;
}

static struct bytes bytes_of(const BIGNUM *scalar) {
  uint8_t *data = malloc(32);
  return (struct bytes){data, BN_bn2bin(scalar, data)};
}

int sk_sign(uint32_t alg, const uint8_t *data, size_t length, const char *application, const uint8_t *handle,
            size_t handle_length, uint8_t flags, const char *pin, void *options, struct assertion **out) {
  struct assertion *made = *out = calloc(1, sizeof *made);
  made->flags = flags;
  made->counter = 0x01020304;
  uint8_t message[69] = {[32] = flags, 1, 2, 3, 4};
  SHA256((const uint8_t *)application, strlen(application), message);
  SHA256(data, length, message + 37);

  EVP_PKEY *key = d2i_AutoPrivateKey(NULL, &handle, handle_length);
  EVP_MD_CTX *context = EVP_MD_CTX_new();
  made->r = (struct bytes){malloc(72), 72};
  if (EVP_DigestSignInit(context, NULL, alg == SK_ECDSA ? EVP_sha256() : NULL, NULL, key) != 1 ||
      EVP_DigestSign(context, made->r.data, &made->r.length, message, sizeof message) != 1)
    return -1;
  if (alg == SK_ED25519) return 0;
  const uint8_t *der = made->r.data;
  ECDSA_SIG *signature = d2i_ECDSA_SIG(NULL, &der, made->r.length);
  made->r = bytes_of(ECDSA_SIG_get0_r(signature));
  made->s = bytes_of(ECDSA_SIG_get0_s(signature));
  return 0;
}
