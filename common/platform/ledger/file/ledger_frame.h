/*
 * ledger_frame - what writing and reading a ledger's file have in common.
 */
#ifndef APM2_LEDGER_FRAME_H
#define APM2_LEDGER_FRAME_H

#include "common/pure/base/hash.h"

#define LEDGER_FILE_MARK "apm2 ledger 1\n"
#define LEDGER_ARCHIVE_MARK "apm2 blocks 1\n"
#define LEDGER_FILE_MARK_BYTES (sizeof(LEDGER_FILE_MARK) - 1)
static_assert(sizeof(LEDGER_ARCHIVE_MARK) == sizeof(LEDGER_FILE_MARK), "one read for both");

static inline struct hash ledger_frame_chain(const struct hash *before, struct span record)
{
    const struct span parts[] = {hash_span(before), record};
    return hash_tagged("apm2/ledger-file/1", parts, N_ELEMENTS(parts));
}

/* What the writer signs: the tag, with its zero byte, and the hash after the last record. */
#define LEDGER_STATEMENT_TAG "apm2/ledger-file-end/1"
#define LEDGER_STATEMENT_BYTES (sizeof(LEDGER_STATEMENT_TAG) + sizeof(struct hash))

static inline void ledger_frame_statement(const struct hash *chain,
                                          uint8_t ret_bytes[LEDGER_STATEMENT_BYTES])
{
    memcpy(ret_bytes, LEDGER_STATEMENT_TAG, sizeof(LEDGER_STATEMENT_TAG));
    memcpy(ret_bytes + sizeof(LEDGER_STATEMENT_TAG), chain->b, sizeof(chain->b));
}

#endif
