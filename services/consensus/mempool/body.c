#include "services/consensus/mempool/body.h"

#include "common/platform/os/mem.h"
#include "common/pure/base/limits.h"
#include "common/pure/base/must.h"

struct body *body_new(struct span bytes)
{
    MUST(bytes.size <= LARGE_BUNDLE_BYTES_MAX);
    struct body *body = mem_resize(nullptr, sizeof(*body) + bytes.size);
    *body = (struct body){.refs = 1, .size = (uint32_t)bytes.size};
    if (bytes.size > 0)
        memcpy(body->data, bytes.data, bytes.size);
    return body;
}

struct body *body_ref(struct body *body)
{
    MUST(body->refs > 0 && body->refs < UINT32_MAX);
    body->refs++;
    return body;
}

void body_unref(struct body **body)
{
    struct body *it = *body;
    if (it == nullptr)
        return;
    *body = nullptr;
    MUST(it->refs > 0);
    if (--it->refs == 0)
        free(it);
}
