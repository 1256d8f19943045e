#include "services/anti-entropy/merged/anchor_copy.h"

#include "common/pure/base/must.h"

static void copy_bytes(struct buf *buf, struct span bytes)
{
    buf_release(buf);
    buf_init(buf, FRAME_BYTES_MAX);
    (void)buf_append_span(buf, bytes);
}

bool manifest_set(struct manifest *manifest, struct span bytes)
{
    copy_bytes(&manifest->bytes, bytes);
    manifest->id = manifest_id(bytes);
    if (manifest_decode(buf_span(&manifest->bytes), &manifest->is))
        return true;
    buf_release(&manifest->bytes);
    *manifest = (struct manifest){.is.number = 0};
    return false;
}

void anchor_copy_release(struct anchor_copy *copy)
{
    buf_release(&copy->bytes);
    buf_release(&copy->restored);
    *copy = (struct anchor_copy){.came_ms = 0};
}

static bool take_cut(struct anchor_copy *copy, struct span bytes)
{
    struct wire_sealed_cut sealed;

    copy->is_sealed = sealed_cut_decode(bytes, &sealed);
    if (!copy->is_sealed)
        return cut_decode(bytes, &copy->cut);
    copy->cut = (struct wire_feed_cut){
        .base = sealed.base, .horizon_ms = sealed.horizon_ms, .validators = sealed.validators};
    copy->sealed_feeds = sealed.feeds;
    copy->joint =
        (struct joint_spaces){space_set_of(sealed.joint), space_set_of(sealed.founded_joint)};
    return true;
}

bool anchor_copy_set(struct anchor_copy *copy, struct span bytes)
{
    union event_payload payload;

    anchor_copy_release(copy);
    copy_bytes(&copy->bytes, bytes);
    if (bytes.size == 0 ||
        event_payload_decode(EVENT_ObservationsAnchored, buf_span(&copy->bytes), &payload)
                .verdict != PAYLOAD_OK ||
        !take_cut(copy, payload.ObservationsAnchored.cut)) {
        anchor_copy_release(copy);
        return false;
    }
    copy->is = payload.ObservationsAnchored;
    copy->content = approval_content_of_anchor(&copy->is);
    return true;
}

void anchor_payload(const struct payload_ObservationsAnchored *anchor, struct buf *ret_bytes)
{
    const union event_payload payload = {.ObservationsAnchored = *anchor};

    buf_init(ret_bytes, EVENT_BYTES_MAX);
    buf_grow(ret_bytes,
             event_payload_encode(EVENT_ObservationsAnchored, &payload,
                                  buf_reserve(ret_bytes, EVENT_BYTES_MAX), EVENT_BYTES_MAX));
    MUST(ret_bytes->size > 0);
}
