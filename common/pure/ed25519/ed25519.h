/*
 * ed25519 - the rule for valid signatures (MESSAGE 4), with or without a table for the key.
 *
 * A large table holds multiples of a point for each window of a scalar's bits, so that a check
 * needs 75 additions and no doubling. A small one holds them for every eighth window, and a check
 * with it needs 96 additions and 28 doublings. The caller owns the tables, and any thread may read
 * them. Everything else checks signatures with sig_check_ed25519, which decides when to use this
 * module.
 */
#ifndef APM2_ED25519_H
#define APM2_ED25519_H

#include "common/pure/base/ids.h"
#include "common/pure/ed25519/curve.h"

/* Bits in a window. One more makes a table nearly twice as large. */
#define ED25519_SMALL_BITS 4u
#define ED25519_LARGE_BITS 6u
#define ED25519_BASE_BITS 8u

/* Scalars have 253 bits, and signed digits carry into one more. */
#define ED25519_WINDOWS(bits) ((253u + (bits)) / (bits))
#define ED25519_MULTIPLES(bits) (1u << ((bits) - 1))
#define ED25519_ADDENDS(bits) (ED25519_WINDOWS(bits) * ED25519_MULTIPLES(bits))

/* Allocate both with their alignment: an addend then lies in two cache lines, never in three. */
struct ed25519_base { /* 393 kB */
    alignas(32) struct curve_addend addends[ED25519_ADDENDS(ED25519_BASE_BITS)];
    enum field_path path;
};

enum ed25519_size {
    ED25519_SMALL, /* 6 kB; building it costs about as much as a check without a table */
    ED25519_LARGE, /* 132 kB, and six times that cost */
};

#define ED25519_SIZES 2u

struct ed25519_table {
    struct key key;
    enum ed25519_size size;
    alignas(32) struct curve_addend addends[];
};

bool ed25519_verify(enum field_path path, const struct key *key, struct span message,
                    const struct sig *sig);

void ed25519_base_init(enum field_path path, struct ed25519_base *ret_base);
size_t ed25519_table_bytes(enum ed25519_size size);
/* False: no signature is valid under this key. */
bool ed25519_table_init(enum field_path path, const struct key *key, enum ed25519_size size,
                        struct ed25519_table *ret_table);
/* The same answer as ed25519_verify for the table's key. */
bool ed25519_verify_by_table(const struct ed25519_base *base, const struct ed25519_table *table,
                             struct span message, const struct sig *sig);

#endif
