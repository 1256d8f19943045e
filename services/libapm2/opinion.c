#include "services/libapm2/opinion.h"

#include <stdio.h>

#include "common/platform/json/json_read.h"
#include "common/pure/base/hash.h"
#include "services/libapm2/apm2_internal.h"
#include "services/libapm2/take_rules.h"

json_t *answer_read(const char *text)
{
    struct error_detail detail;

    if (json_check_cost(span_of(text, strlen(text)), JSON_COST_PAYLOAD, &detail) != APM_OK)
        return NULL;
    return json_loads(text, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, NULL);
}

struct opinion opinion_of_outcome(const struct apm2_reply *reply)
{
    uint64_t numbers[] = {reply->height, reply->index};
    const struct span parts[] = {
        span_of(reply->bundle, sizeof(reply->bundle)), span_of(reply->block, sizeof(reply->block)),
        span_of(numbers, sizeof(numbers)), span_of(reply->codes, reply->n_codes)};
    struct opinion opinion = {.is_told = true};
    struct span lease;
    size_t cursor = 0;

    opinion.fact = hash_tagged("apm2/outcome/1", parts, N_ELEMENTS(parts));
    opinion.all = opinion.fact;
    while (reply->leases != NULL && blobs_next(&reply->leases->list, &cursor, &lease)) {
        const struct span more[] = {span_of(opinion.all.b, sizeof(opinion.all.b)), lease};
        opinion.all = hash_tagged("apm2/outcome/1", more, N_ELEMENTS(more));
    }
    return opinion;
}

struct hash opinion_of_refusal(const struct apm2_reply *reply)
{
    const struct span parts[] = {span_of(reply->error, strlen(reply->error) + 1),
                                 span_of(reply->detail, strlen(reply->detail))};
    bool has_expired =
        reply->kind == APM2_OUTCOME || take_refusal_outcome(reply->detail) == OUTCOME_EXPIRED;

    return hash_tagged("apm2/refusal/1", parts, has_expired ? 0 : N_ELEMENTS(parts));
}

/* Errors about leases and objects come only from outcomes: callers act on them. */
void refusal_read(const char *error, const char *text, struct apm2_error_detail *ret_detail)
{
    json_t *body = text[0] == '{' ? answer_read(text) : NULL;
    const char *message = json_string_value(json_object_get(body, "message"));
    bool is_outcome = strncmp(error, "LEASE_", strlen("LEASE_")) == 0 ||
                      outcome_named(span_of(error, strlen(error)), &(uint8_t){0});

    (void)snprintf(ret_detail->error, sizeof(ret_detail->error), "%s",
                   is_outcome || error[0] == 0 ? apm_err_name(APM_ERR_REJECTED) : error);
    (void)snprintf(ret_detail->text, sizeof(ret_detail->text), "%s",
                   message != NULL ? message : text);
    make_printable(ret_detail->text);
    json_decref(body);
}
