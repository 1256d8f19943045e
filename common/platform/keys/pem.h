/*
 * pem - finds a PEM block in a text and decodes it (RFC 7468), and writes one.
 *
 * Text around a block is ignored, and so is the layout inside it. libsodium decodes the block, not
 * libcrypto's PEM_read_bio: even with PEM_FLAG_SECURE, that frees the block's last line without
 * wiping it, and an ed25519 key has only one line.
 */
#ifndef APM2_PEM_H
#define APM2_PEM_H

#include "common/pure/base/ids.h"

#define PEM_PRIVATE "PRIVATE KEY"
#define PEM_ENCRYPTED "ENCRYPTED PRIVATE KEY"
#define PEM_PUBLIC "PUBLIC KEY"

/* How many blocks with this label begin in the text. */
uint32_t pem_count(struct span text, const char *label);

/* The bytes of the first block with this label; returns their number. 0: there is no such block,
 * it has no end, it is not base64, or it does not fit. */
size_t pem_decode(struct span text, const char *label, uint8_t *out, size_t capacity);

/* The text behind the first block with this label; empty if that has no end. */
struct span pem_skip(struct span text, const char *label);

/* For at most 48 bytes, which make one line. Returns the length of the text. */
#define PEM_SHORT_BYTES_MAX 192u
size_t pem_encode(struct span bytes, const char *label, char out[PEM_SHORT_BYTES_MAX]);

#endif
