#include "common/pure/stream/eras.h"

#include "common/pure/base/must.h"
#include "common/pure/wire/wire.h"

size_t eras_encode(const struct eras *eras, uint8_t out[ERAS_BYTES_MAX])
{
    struct writer writer = writer_of(out, ERAS_BYTES_MAX);

    for (uint32_t i = 0; i < eras->n; i++) {
        writer_u64(&writer, eras->list[i].offset);
        writer_u64(&writer, eras->list[i].first_seq);
    }
    MUST(!writer.overflow);
    return writer.size;
}

bool eras_decode(struct span bytes, struct eras *ret_eras)
{
    struct reader reader = reader_of(bytes);
    struct era before = {0, 0};

    for (ret_eras->n = 0; ret_eras->n < ERAS_MAX && !reader_is_done(&reader); ret_eras->n++) {
        struct era era = {.offset = reader_u64(&reader)};
        era.first_seq = reader_u64(&reader);
        if (reader.verdict != WIRE_OK || era.offset < before.offset ||
            era.first_seq < before.first_seq)
            return false;
        ret_eras->list[ret_eras->n] = before = era;
    }
    return ret_eras->n > 0 && reader_is_done(&reader);
}

bool eras_eq(const struct eras *a, const struct eras *b)
{
    return a->n == b->n && memcmp(a->list, b->list, a->n * sizeof(a->list[0])) == 0;
}

static uint64_t newest_offset(const struct eras *eras)
{
    return eras->list[eras->n - 1].offset;
}

bool eras_are_newer(const struct eras *a, const struct eras *b)
{
    return newest_offset(a) != newest_offset(b) ? newest_offset(a) > newest_offset(b) : a->n > b->n;
}

uint64_t eras_offset_of(const struct eras *eras, uint64_t seq)
{
    uint32_t i = eras->n - 1;

    while (i > 0 && eras->list[i].first_seq > seq)
        i--;
    return eras->list[i].offset;
}

struct era eras_find_token(const struct eras *eras, uint64_t token)
{
    for (uint32_t i = eras->n; i > 0; i--) {
        const struct era *era = &eras->list[i - 1];
        const bool cuts_nothing = i > 1 && era->offset < ERAS_FAR;
        /* A leap may be shorter than the number of records before it. */
        const uint64_t end_before = i > 1 ? era[-1].offset + era->first_seq : 0;
        if (token < end_before || (!cuts_nothing && token < era->offset))
            continue;
        const uint64_t seq = token > era->offset ? token - era->offset : 0;
        return (struct era){era->offset, seq > era->first_seq ? seq : era->first_seq};
    }
    return (struct era){0, token};
}

bool eras_cursor_has_token(const struct eras *eras, uint64_t next)
{
    const uint64_t offset = newest_offset(eras);

    return offset > 0 && offset < ERAS_FAR && next >= eras->list[eras->list[0].offset == 0].offset;
}

enum era_verdict eras_judge(const struct eras *eras, uint64_t offset, uint64_t n_records)
{
    if (offset > newest_offset(eras))
        return ERA_UNKNOWN;
    for (uint32_t i = eras->n; i > 0; i--) {
        if (eras->list[i - 1].offset == offset)
            return i == eras->n || n_records <= eras->list[i].first_seq ? ERA_KEPT : ERA_CUT;
    }
    return ERA_CUT;
}
