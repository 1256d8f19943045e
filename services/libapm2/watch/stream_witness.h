/*
 * stream_witness - one validator's part in a stream: its last page or refusal.
 *
 * A zeroed witness has not been asked. All functions need the engine's mutex.
 */
#ifndef APM2_LIBAPM2_STREAM_WITNESS_H
#define APM2_LIBAPM2_STREAM_WITNESS_H

#include "common/pure/stream/eras.h"
#include "services/libapm2/engine/request.h"

/* A node answers after this time even if it has no item. */
#define STREAM_WAIT_MS 2000u
/* A node that restarts forgets the question. */
#define STREAM_OVERDUE_MS (STREAM_WAIT_MS + RETRY_SILENCE_MS)

struct stream_witness {
    struct typed_read question; /* the last one */
    uint64_t asked_ms;
    uint64_t ask_ms; /* not again before */

    struct typed_reply *reply; /* what `page` borrows from; nullptr: it has sent none */
    struct wire_stream_page page;
    uint64_t page_from, page_ms;
    bool is_set_aside; /* the page names other eras than the stream's */

    enum apm_err refusal;    /* of the last question; APM_OK: none */
    uint64_t first_seq;      /* PRUNED */
    uint64_t first_revision; /* of that record */
    char refusal_text[200];
};

enum witness_news {
    WITNESS_PAGE, /* a sound one, which replaces the last */
    WITNESS_REFUSAL,
    WITNESS_NONSENSE,
};
/* The last page must not be in use any more while a question is under way. */
enum witness_news stream_witness_hear(struct stream_witness *witness, struct request *reply,
                                      uint64_t now_ms);

/* Of its page. */
struct eras stream_witness_eras(const struct stream_witness *witness);
/* Of `n` witnesses, those whose last question asks for this position with its body. */
uint64_t stream_witnesses_owing(const struct stream_witness *witnesses, uint32_t n,
                                uint64_t position);

void stream_witness_clear(struct stream_witness *witness);

#endif
