#include "services/libapm2/watch/stream_witness.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/pure/base/must.h"
#include "common/pure/stream/stream_tally.h"

static bool is_sound(const struct typed_reply *reply, const struct wire_stream_request *question,
                     struct eras *ret_eras)
{
    return reply != nullptr && reply->kind == REPLY_STREAM &&
           stream_page_is_sound(&reply->stream, question->from) &&
           ((question->flags & READ_WITNESS) != 0 || !stream_page_has_digests(&reply->stream)) &&
           eras_decode(reply->stream.eras, ret_eras) && reply->stream.first_seq <= INT64_MAX;
}

static enum witness_news take_page(struct stream_witness *witness, struct request *reply,
                                   uint64_t now_ms)
{
    struct eras eras;

    if (!is_sound(reply->typed, &witness->question.stream, &eras))
        return WITNESS_NONSENSE;
    const struct wire_stream_page page = reply->typed->stream;
    if (page.first_seq > witness->question.stream.from) {
        witness->first_seq = page.first_seq;
        witness->first_revision = eras_offset_of(&eras, page.first_seq) + page.first_seq + 1;
        witness->refusal = APM_ERR_PRUNED;
        return WITNESS_REFUSAL;
    }
    free(witness->reply);
    witness->reply = reply->typed;
    reply->typed = nullptr;
    witness->page = page;
    witness->page_from = witness->question.stream.from;
    witness->page_ms = now_ms;
    witness->refusal = APM_OK;
    return WITNESS_PAGE;
}

/* Only a page can say how far a node has pruned. */
enum witness_news stream_witness_hear(struct stream_witness *witness, struct request *reply,
                                      uint64_t now_ms)
{
    if (reply->receipt.fate == APM2_FATE_FINAL)
        return take_page(witness, reply, now_ms);
    const struct refusal refusal = refusal_in(&reply->receipt.detail);
    (void)snprintf(witness->refusal_text, sizeof(witness->refusal_text), "%.199s",
                   reply->receipt.detail.text);
    witness->refusal = refusal.err != APM_ERR_PRUNED ? refusal.err : APM_OK;
    return WITNESS_REFUSAL;
}

struct eras stream_witness_eras(const struct stream_witness *witness)
{
    struct eras eras;

    MUST(eras_decode(witness->page.eras, &eras));
    return eras;
}

uint64_t stream_witnesses_owing(const struct stream_witness *witnesses, uint32_t n,
                                uint64_t position)
{
    uint64_t peers = 0;

    for (uint32_t i = 0; i < n; i++) {
        const struct wire_stream_request *asked = &witnesses[i].question.stream;
        peers |= (asked->flags & READ_WITNESS) == 0 && asked->from <= position ? peer_bit(i) : 0;
    }
    return peers;
}

void stream_witness_clear(struct stream_witness *witness)
{
    free(witness->reply);
    *witness = (struct stream_witness){.reply = nullptr};
}
