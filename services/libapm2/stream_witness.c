#include "services/libapm2/stream_witness.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/stream/stream_tally.h"

#define PAUSE_MIN_MS 5u
#define PAUSE_MAX_MS 500u
#define PAGE_OPENING "{\"page\":\""
/* What 0.1.0 and 0.1.1 say to a verb that they do not know. */
#define UNKNOWN_VERB_TEXT "this question is answered only on the node's host"

void stream_witness_ask(struct stream_witness *witness, struct task *owner, uint32_t seat,
                        const char *args)
{
    witness->question = request_question(owner, "stream", args, REQUEST_ONCE);
    witness->question->seat = seat;
    witness->asked_ms = clock_boot_ms();
}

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

static enum witness_news fail(struct stream_witness *witness, enum apm_err refusal, uint64_t now_ms)
{
    witness->refusal = refusal;
    witness->ask_ms = now_ms + retry_pause_ms(PAUSE_MIN_MS, witness->n_failures++, PAUSE_MAX_MS);
    return WITNESS_FAILURE;
}

static enum witness_news take_page(struct stream_witness *witness, uint64_t now_ms)
{
    struct wire_stream_page page;
    struct eras eras;
    uint8_t *bytes = read_page(witness->question->answer, &page);

    if (bytes == NULL || !stream_page_is_sound(&page, witness->from) ||
        !eras_decode(page.eras, &eras) || page.first_seq > INT64_MAX) {
        free(bytes);
        return WITNESS_NONSENSE;
    }
    if (page.first_seq > witness->from) {
        free(bytes);
        witness->first_seq = page.first_seq;
        return fail(witness, APM_ERR_PRUNED, now_ms);
    }
    free(witness->bytes);
    witness->bytes = bytes;
    witness->page = page;
    witness->page_from = witness->from;
    witness->page_ms = now_ms;
    witness->refusal = APM_OK;
    witness->n_failures = 0;
    return WITNESS_PAGE;
}

static enum witness_news take_refusal(struct stream_witness *witness, uint64_t now_ms)
{
    const struct apm2_error_detail *detail = &witness->question->receipt.detail;
    enum apm_err refusal = APM_OK;

    for (enum apm_err err = APM_OK; err < APM_ERR_END; err++)
        if (strcmp(detail->error, apm_err_name(err)) == 0 && err != APM_ERR_PRUNED)
            refusal = err;
    (void)snprintf(witness->refusal_text, sizeof(witness->refusal_text), "%.199s", detail->text);
    if (strncmp(detail->text, UNKNOWN_VERB_TEXT, strlen(UNKNOWN_VERB_TEXT)) == 0)
        refusal = APM_ERR_PROGRAM_TOO_OLD;
    return fail(witness, refusal, now_ms);
}

enum witness_news stream_witness_hear(struct stream_witness *witness, uint64_t now_ms)
{
    const struct request *question = witness->question;

    if (question == NULL ||
        (!request_is_done(question) && now_ms < witness->asked_ms + STREAM_OVERDUE_MS))
        return WITNESS_NO_NEWS;
    enum witness_news news =
        question->answer != NULL ? take_page(witness, now_ms) : take_refusal(witness, now_ms);
    request_free(&witness->question);
    return news;
}

void stream_witness_restart(struct stream_witness *witness)
{
    request_free(&witness->question);
    witness->is_set_aside = false;
    witness->refusal = APM_OK;
    if (witness->n_failures == 0)
        witness->ask_ms = 0;
}

void stream_witness_clear(struct stream_witness *witness)
{
    request_free(&witness->question);
    free(witness->bytes);
    *witness = (struct stream_witness){.question = NULL};
}
