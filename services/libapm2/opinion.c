#include "services/libapm2/opinion.h"

#include <stdlib.h>

#include "common/platform/json/json_read.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "services/libapm2/apm2_internal.h"

json_t *answer_read(const char *text)
{
    struct error_detail detail;
    json_t *json = NULL;

    return json_read(span_of(text, strlen(text)), &json, &detail) == APM_OK ? json : NULL;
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

struct opinion opinion_of_answer(const struct apm2_reply *reply)
{
    json_t *body = answer_read(reply->detail);
    struct opinion opinion = {.is_told = json_is_object(body)};

    if (opinion.is_told) {
        (void)json_object_del(body, "height");
        char *text = json_dumps(body, JSON_COMPACT | JSON_SORT_KEYS);
        MUST(text != NULL);
        opinion.all = hash_bytes(span_of(text, strlen(text)));
        free(text);
    }
    json_decref(body);
    return opinion;
}
