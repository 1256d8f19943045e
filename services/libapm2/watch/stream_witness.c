#include "services/libapm2/watch/stream_witness.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/stream/stream_tally.h"

#define PAGE_OPENING "{\"page\":\""

/* Pages are large and many, and a JSON parser would cost more than all else that is done to them.
 * Returns the bytes that the page borrows from. NULL: malformed. */
static uint8_t *read_page(char *answer, struct wire_stream_page *ret_page)
{
    if (strncmp(answer, PAGE_OPENING, strlen(PAGE_OPENING)) != 0)
        return NULL;
    char *hex = answer + strlen(PAGE_OPENING);
    size_t n_digits = strcspn(hex, "\"");
    uint8_t *bytes = mem_new(1, n_digits / 2 + 1);

    hex[n_digits] = 0;
    if (hex_decode(hex, n_digits / 2, bytes) &&
        wire_decode_as(WIRE_stream_page, span_of(bytes, n_digits / 2), ret_page) == WIRE_OK)
        return bytes;
    free(bytes);
    return NULL;
}

static enum witness_news take_page(struct stream_witness *witness, char *answer, uint64_t now_ms)
{
    struct wire_stream_page page;
    struct eras eras;
    uint8_t *bytes = read_page(answer, &page);

    if (bytes == NULL || !stream_page_is_sound(&page, witness->from) ||
        !eras_decode(page.eras, &eras) || page.first_seq > INT64_MAX) {
        free(bytes);
        return WITNESS_NONSENSE;
    }
    if (page.first_seq > witness->from) {
        free(bytes);
        witness->first_seq = page.first_seq;
        witness->refusal = APM_ERR_PRUNED;
        return WITNESS_REFUSAL;
    }
    free(witness->bytes);
    witness->bytes = bytes;
    witness->page = page;
    witness->page_from = witness->from;
    witness->page_ms = now_ms;
    witness->refusal = APM_OK;
    return WITNESS_PAGE;
}

/* Only a page can say how far a node has pruned. */
enum witness_news stream_witness_hear(struct stream_witness *witness, struct request *reply,
                                      uint64_t now_ms)
{
    if (reply->answer != NULL)
        return take_page(witness, reply->answer, now_ms);
    const struct refusal refusal = refusal_in(&reply->receipt.detail);
    (void)snprintf(witness->refusal_text, sizeof(witness->refusal_text), "%.199s",
                   reply->receipt.detail.text);
    witness->refusal = refusal.err != APM_ERR_PRUNED ? refusal.err : APM_OK;
    if (refusal.kind == REFUSAL_UNKNOWN_QUERY)
        witness->refusal = APM_ERR_PROGRAM_TOO_OLD;
    return WITNESS_REFUSAL;
}

void stream_witness_clear(struct stream_witness *witness)
{
    free(witness->bytes);
    *witness = (struct stream_witness){.bytes = NULL};
}
