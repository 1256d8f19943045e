#include "common/pure/event/approval.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/cert/cert.h"

#define CONTENT_TAG "apm2/approved-content/1"

static_assert(sizeof(struct approval) == APPROVAL_BYTES, "an approval is its bytes");
static_assert(APPROVALS_MAX * APPROVAL_BYTES == EVENT_APPROVALS_MAX, "as events.def has it");

/* nullptr: the type has none. */
static const struct event_field *field_of(enum event_type type, const char *name)
{
    const struct event_info *info = event_info(type);

    for (uint32_t i = 0; i < info->n_fields; i++) {
        if (strcmp(info->fields[i].name, name) == 0)
            return &info->fields[i];
    }
    return nullptr;
}

/* Asked of every event, so only the last field is looked at: EVENT_FIELDS_approved ends a table. */
bool approval_is_needed(enum event_type type)
{
    const struct event_info *info = event_info(type);

    if (info->n_fields == 0)
        return false;
    const struct event_field *last = &info->fields[info->n_fields - 1];
    return span_eq(span_of(last->name, last->name_size), span_of("approvals", strlen("approvals")));
}

struct span *approvals_of(enum event_type type, union event_payload *payload)
{
    const struct event_field *field = field_of(type, "approvals");

    MUST(field != nullptr);
    return (struct span *)(void *)((uint8_t *)payload + field->offset);
}

uint64_t approval_expires_at(enum event_type type, const union event_payload *payload)
{
    const struct event_field *field = field_of(type, "expires_at_ms");

    MUST(field != nullptr);
    return *(const uint64_t *)(const void *)((const uint8_t *)payload + field->offset);
}

struct hash approval_content(const struct hash *chain, enum event_type type,
                             const union event_payload *payload)
{
    union event_payload content = *payload;
    uint8_t bytes[EVENT_ENCODED_MAX];
    *approvals_of(type, &content) = span_of(nullptr, 0);

    /* Encoded anew, so that the order of fields in somebody's bytes makes no difference. */
    size_t size = event_payload_encode(type, &content, bytes, sizeof(bytes));
    MUST(size > 0);
    const uint8_t number = (uint8_t)type;
    const struct span parts[] = {span_of(chain->b, sizeof(chain->b)), span_of(&number, 1),
                                 span_of(bytes, size)};
    return hash_tagged(CONTENT_TAG, parts, N_ELEMENTS(parts));
}

void approval_statement(const struct hash *chain, const struct hash *content,
                        uint8_t ret_bytes[APPROVAL_STATEMENT_BYTES])
{
    uint8_t *at = ret_bytes;

    /* With its final zero, as in every statement. */
    memcpy(at, APPROVAL_TAG, sizeof(APPROVAL_TAG));
    at += sizeof(APPROVAL_TAG);
    memcpy(at, chain->b, sizeof(chain->b));
    at += sizeof(chain->b);
    memcpy(at, content->b, sizeof(content->b));
}

bool approval_verify(const struct approval *approval, const struct hash *chain,
                     const struct hash *content)
{
    uint8_t statement[APPROVAL_STATEMENT_BYTES];

    approval_statement(chain, content, statement);
    return sig_check_ed25519(&approval->key, span_of(statement, sizeof(statement)),
                             &approval->signature);
}

bool approvals_add(struct approvals *approvals, const struct approval *approval)
{
    uint32_t at = 0;

    while (at < approvals->n && memcmp(approvals->list[at].key.b, approval->key.b, 32) < 0)
        at++;
    if (at < approvals->n && key_eq(&approvals->list[at].key, &approval->key)) {
        approvals->list[at] = *approval;
        return true;
    }
    if (approvals->n == APPROVALS_MAX)
        return false;
    memmove(&approvals->list[at + 1], &approvals->list[at],
            (approvals->n - at) * sizeof(approvals->list[0]));
    approvals->list[at] = *approval;
    approvals->n++;
    return true;
}

struct span approvals_bytes(const struct approvals *approvals)
{
    return span_of(approvals->list, approvals->n * sizeof(approvals->list[0]));
}

/* The i-th, copied: the bytes of a message are not aligned. */
static struct approval approval_at(struct span approvals, size_t i)
{
    struct approval approval;

    memcpy(&approval, approvals.data + i * APPROVAL_BYTES, APPROVAL_BYTES);
    return approval;
}

bool approvals_verify(struct span approvals, const struct hash *chain, const struct hash *content)
{
    struct key before = {{0}};

    if (approvals.size % APPROVAL_BYTES != 0 || approvals.size > EVENT_APPROVALS_MAX)
        return false;
    for (size_t i = 0; i < approvals.size / APPROVAL_BYTES; i++) {
        struct approval approval = approval_at(approvals, i);
        if (memcmp(before.b, approval.key.b, sizeof(before.b)) >= 0 ||
            !approval_verify(&approval, chain, content))
            return false;
        before = approval.key;
    }
    return true;
}

uint32_t approvals_count(struct span approvals, const struct key *keys, uint32_t n_keys)
{
    uint32_t n = 0;

    for (size_t i = 0; i < approvals.size / APPROVAL_BYTES; i++) {
        struct approval approval = approval_at(approvals, i);
        for (uint32_t k = 0; k < n_keys; k++)
            n += key_eq(&approval.key, &keys[k]);
    }
    return n;
}

struct hash approval_content_of_anchor(const struct payload_ObservationsAnchored *anchor)
{
    uint8_t numbers[32];
    struct writer writer = writer_of(numbers, sizeof(numbers));

    writer_u64(&writer, anchor->number);
    writer_u64(&writer, anchor->time_ms);
    writer_u64(&writer, anchor->unanimous);
    const struct span parts[] = {span_of(numbers, writer.size), hash_span(&anchor->follows),
                                 hash_span(&anchor->state), hash_span(&anchor->manifest),
                                 anchor->cut};
    return hash_tagged("apm2/observations-anchor/1", parts, N_ELEMENTS(parts));
}
