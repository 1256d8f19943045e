#include "common/platform/service/admin_ask.h"

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/platform/service/sibling.h"
#include "common/pure/wire/wire.h"

constexpr unsigned REQUEST = 1; /* one question per connection */

enum apm_err admin_probe(const char *path)
{
    return sibling_probe(path);
}

enum apm_err admin_err_named(struct span name)
{
    for (enum apm_err err = APM_OK; err < APM_ERR_END; err++) {
        if (span_eq(log_text(apm_err_name(err)), name)) {
            return err;
        }
    }
    return APM_ERR_FAILED; /* a newer service's error */
}

enum apm_err admin_exchange(const struct admin_exchange *exchange, struct buf *ret_frame)
{
    return sibling_exchange(exchange, false, ret_frame);
}

enum apm_err admin_exchange_once(const struct admin_exchange *exchange, struct buf *ret_frame)
{
    return sibling_exchange(exchange, true, ret_frame);
}

enum apm_err admin_ask(const struct admin_question *question, struct buf *ret_body)
{
    const struct wire_query query = {.request = REQUEST,
                                     .verb = log_text(question->verb),
                                     .args = log_text(question->args_json)};
    size_t max = wire_encoded_max(WIRE_query, &query);
    uint8_t *out = mem_new(max, 1);
    size_t size = wire_encode(WIRE_query, &query, out, max);
    const struct admin_exchange exchange = {question->run_dir, question->service,
                                            span_of(out, size), WIRE_answer, question->timeout_ms};
    struct buf frame;
    buf_init(&frame, LARGE_JSON_BYTES_MAX + 4u * KIB);
    enum apm_err err = size == 0 ? APM_ERR_TOO_LARGE : admin_exchange(&exchange, &frame);
    struct wire_answer answer;
    if (err == APM_OK && wire_decode_as(WIRE_answer, buf_span(&frame), &answer) == WIRE_OK) {
        err = admin_err_named(answer.error);
        err = buf_append_span(ret_body, answer.body) ? err : APM_ERR_TOO_LARGE;
    }
    buf_release(&frame);
    free(out);
    return err;
}
