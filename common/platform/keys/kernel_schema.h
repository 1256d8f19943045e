/*
 * kernel_schema - the schemas of the event types this program executes, built in.
 *
 * Their texts are schemas/kernel/<Type>.json; a schema's digest is BLAKE2b-256 over its
 * canonical JSON (RFC 8785). Genesis names the digest of each type that its rules have. A
 * program whose own text differs from that would judge payloads by other rules than
 * the chain's: it must not start. Later rules bring the digests of their own types.
 */
#ifndef APM2_KERNEL_SCHEMA_H
#define APM2_KERNEL_SCHEMA_H

#include "common/platform/keys/genesis.h"

struct kernel_schema {
    const char *type;
    const char *text; /* as in the file */
};

/* By type. */
extern const struct kernel_schema kernel_schemas[];
extern const uint32_t n_kernel_schemas;

/* nullptr when the program does not have it. */
const struct kernel_schema *kernel_schema_of(const char *type);

/* Digest of any schema's text. BAD_INPUT: not JSON, or no canonical form. */
[[nodiscard]] enum apm_err kernel_schema_digest(const char *text, struct hash *ret_digest);

/* The version of the rules that brings it. */
uint64_t kernel_schema_rules(const struct kernel_schema *schema);

/* Fills in genesis->digests. */
void kernel_schema_derive(struct genesis *genesis);

/* GENESIS, with the type named: one that genesis binds is not here, or is another. Types of
 * the first rules that genesis does not name are not in force on its chain, which is no fault. */
[[nodiscard]] enum apm_err kernel_schema_check(const struct genesis *genesis,
                                               struct error_detail *ret_detail);

#endif
