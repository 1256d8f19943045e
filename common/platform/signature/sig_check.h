/*
 * sig_check - the process's one way to check a signature.
 *
 * This module defines sig_check_ed25519, which cert.h declares. Its answer depends on its arguments
 * alone (MESSAGE 4), so pure code may call it. The state behind it only decides what does the work:
 *
 *   a key with a table        our code; libsodium judges what that refuses
 *   any other key             libsodium
 *   libsodium fails the test  our code alone
 *
 * All functions may be called from any thread, and none needs another to be called first.
 */
#ifndef APM2_SIG_CHECK_H
#define APM2_SIG_CHECK_H

#include "common/pure/cert/cert.h"
#include "common/pure/ed25519/field.h"

struct sig_check_setup {
    enum field_path path;
    const char *libsodium_fault; /* the first edge case that it judges wrongly; nullptr: none */
};

/* Tests libsodium and our code with the edge cases, once in a process, in about 5 ms. Services call
 * it when they start. Other programs are spared the test as long as they check only a few
 * signatures and our code accepts them all. */
struct sig_check_setup sig_check_start(void);

/* Keeps tables for these keys, the validators', until the next call. */
void sig_check_pin(const struct key *keys, uint32_t n);

struct sig_check_counts {
    uint64_t with_table, without_table;
    uint64_t overruled; /* libsodium accepted what our code refused: one of them has a bug */
    uint32_t tables;
};

struct sig_check_counts sig_check_count(void);

/* The fastest path that this processor can run. */
enum field_path sig_check_best_path(void);

#endif
