/* Random events about leases and queues. */
#include "tests/oracle/draw/draw.h"

void draw_lease(struct draw *draw, struct span *ret_resource, struct hash *ret_id)
{
    const struct model_lease *lease;
    const bool is_by_payer = draw_one_in(draw, 4), is_last = draw_one_in(draw, 5);

    PICK(lease, draw, leases, it->resource, true);
    *ret_resource = lease == nullptr || is_last ? draw->last_resource : lease->resource;
    *ret_id = lease == nullptr || is_last ? draw->last_lease : lease->id;
    draw_sign_as(draw, lease == nullptr ? nullptr
                       : is_by_payer    ? &draw->model->capabilities.at[lease->payer].granter
                                        : &lease->issuer);
    if (draw_oddity(draw))
        *ret_resource = draw_name(draw);
    if (draw_one_in(draw, is_last ? 2 : 12))
        *ret_id = (struct hash){{0}};
    draw->last_resource = *ret_resource;
}

static struct wire_event draw_taking(struct draw *draw, enum event_type type)
{
    struct payload_LeaseIssued asked = {.resource = draw_name(draw)};
    const struct key holder = draw_key(draw);
    struct span unused;

    if (draw_one_in(draw, 4))
        asked.resource = draw->last_resource;
    asked.holder =
        draw_one_in(draw, 4) ? text_of("ee%02x%060d", holder.b[1], 0) : text_of("h%u", holder.b[1]);
    asked.ttl_ms = draw_duration(draw);
    if (draw_one_in(draw, 8)) /* named as the library names a session, or nearly so */
        asked.resource =
            DRAW_TEXT(draw, "#0123456789abcdef", "#0123456789abcdef", "a#00000000000000f9",
                      "a#00000000000000f9", "a#0000000000000000f", "a#000000000000000g",
                      "a00000000000000000");
    if (draw->flavour->joint != JOINT_NONE && draw_one_in(draw, 8)) /* or as a gateway does */
        asked.resource = DRAW_TEXT(draw, "a#etcd/000000000000002a", "a#etcd/000000000000002a",
                                   "a/#etcd/000000000000002a", "a#etcd/00000000000002a");
    if (draw_one_in(draw, draw->flavour->sessions))
        draw_lease(draw, &unused, &asked.session);
    draw->last_resource = asked.resource;
    return draw_encode(draw, type, &(union event_payload){.LeaseIssued = asked});
}

struct wire_event draw_issue(struct draw *draw)
{
    return draw_taking(draw, EVENT_LeaseIssued);
}

struct wire_event draw_await(struct draw *draw)
{
    return draw_taking(draw, EVENT_LeaseAwaited);
}

struct wire_event draw_renewal(struct draw *draw)
{
    union event_payload payload = {.LeaseRenewed.ttl_ms = draw_duration(draw)};

    draw_lease(draw, &payload.LeaseRenewed.resource, &payload.LeaseRenewed.lease_id);
    return draw_encode(
        draw, draw_one_in(draw, 3) ? EVENT_LeaseRenewed : EVENT_LeaseRenewedWithGrace, &payload);
}

struct wire_event draw_release(struct draw *draw)
{
    union event_payload payload;

    draw_lease(draw, &payload.LeaseReleased.resource, &payload.LeaseReleased.lease_id);
    return draw_encode(draw, EVENT_LeaseReleased, &payload);
}

struct wire_event draw_claim(struct draw *draw)
{
    const enum event_type type = draw_one_in(draw, 3) ? EVENT_LeaseAbandoned : EVENT_LeaseClaimed;
    const struct model_waiter *waiter;
    union event_payload payload;

    draw_lease(draw, &payload.LeaseClaimed.resource, &payload.LeaseClaimed.lease_id);
    PICK(waiter, draw, waiters, hash_span(&it->id), true);
    if (waiter != nullptr && draw_one_in(draw, 2)) {
        payload.LeaseClaimed = (struct payload_LeaseClaimed){waiter->asked.resource, waiter->id};
        draw_sign_as(draw, &waiter->issuer);
    }
    return draw_encode(draw, type, &payload);
}
