/* Random events about capabilities and keys. */
#include "tests/oracle/draw/draw.h"

static struct span draw_id(struct draw *draw)
{
    return text_of("c%u", draw_below(draw, draw->flavour->n_ids));
}

struct payload_CapabilityGranted draw_terms(struct draw *draw)
{
    struct payload_CapabilityGranted asked = {.capability_id = draw_id(draw),
                                              .rights = {1, {span_of_text("*/*")}}};

    asked.subject = draw_key(draw);
    if (draw_one_in(draw, draw->flavour->narrowness)) {
        asked.rights.n = 1 + draw_below(draw, 5);
        for (uint32_t i = 0; i < asked.rights.n; i++)
            asked.rights.items[i] =
                DRAW_TEXT(draw, "lease/*", "lease/*", "lease/issue", "*/renew", "lease/release",
                          "capability/*", "capability/grant", "capability/delegate",
                          "capability/revoke", "key/rotate", "object/write", "schema/register",
                          "job/run", "job/*", "*/run", "tool/vote", "adjudication/vote",
                          "adjudication/*", "lease/await", "gateway/read", "gateway/read");
        if (draw_oddity(draw))
            asked.rights.items[0] = DRAW_TEXT(draw, "lease", "Lease/issue", "lease/is*", "a/b/c");
    }
    if (draw_one_in(draw, draw->flavour->narrowness))
        asked.resource_prefix = draw_prefix(draw);
    if (draw_one_in(draw, 5))
        asked.ttl_ms = draw_duration(draw);
    if (draw_one_in(draw, 8))
        asked.expires_at_ms = draw->time_ms - TICK_MS + draw_duration(draw);
    if (draw_one_in(draw, draw->flavour->quotas))
        asked.leases_max = 1 + draw_below(draw, 3);
    if (draw_one_in(draw, 5))
        asked.actors_max = 1 + draw_below(draw, 3);
    return asked;
}

struct wire_event draw_grant(struct draw *draw)
{
    struct payload_CapabilityGranted asked = draw_terms(draw);
    const bool names_parent = draw_one_in(draw, 2), is_careless = draw_oddity(draw);
    const bool from_root = draw_one_in(draw, 3);
    const struct span id = asked.capability_id;
    const struct model_capability *parent;

    PICK(parent, draw, capabilities, it->id,
         from_root ? it->depth == 0 : is_careless || it->state == ROW_LIVE);
    draw_sign_as(draw, &parent->subject);
    struct span from = draw_oddity(draw) ? draw_id(draw) : parent->id;
    if (draw->round > 0)
        asked.capability_id = text_of("%s.%u", id.data, draw->round);
    if (!names_parent)
        return draw_encode(draw, EVENT_CapabilityGranted,
                           &(union event_payload){.CapabilityGranted = asked});
    if (draw->round > 1) { /* the crowd is a chain */
        from = text_of("%s.%u", id.data, draw->round - 1);
        draw->signer = asked.subject;
    }
    const union event_payload payload = {
        .CapabilityDelegated = {from, asked.capability_id, asked.subject, asked.rights,
                                asked.expires_at_ms, asked.resource_prefix, asked.leases_max,
                                asked.actors_max, asked.ttl_ms}};
    return draw_encode(draw, EVENT_CapabilityDelegated, &payload);
}

struct wire_event draw_revocation(struct draw *draw)
{
    union event_payload payload = {.CapabilityRevoked.release_leases = !draw_one_in(draw, 3)};
    const bool is_careless = draw_oddity(draw);
    const struct model_capability *revoked;
    const struct model_lease *lease;

    PICK(revoked, draw, capabilities, it->id,
         is_careless || (it->depth > 0 && it->state == ROW_LIVE));
    PICK(lease, draw, leases, it->resource, draw->model->capabilities.at[it->payer].depth > 0);
    if (draw_one_in(draw, 2) && lease != nullptr)
        revoked = &draw->model->capabilities.at[lease->payer];
    if (revoked != nullptr && revoked->login_name.size > 0 && draw_one_in(draw, 2))
        draw_sign_as(draw, &revoked->subject);
    else
        draw_sign_as(draw, revoked != nullptr ? &revoked->granter : nullptr);
    payload.CapabilityRevoked.capability_id = revoked != nullptr ? revoked->id : draw_id(draw);
    return draw_encode(draw, EVENT_CapabilityRevoked, &payload);
}

struct wire_event draw_rotation(struct draw *draw)
{
    const uint32_t number =
        draw_below(draw, draw->flavour->n_keys + (draw_one_in(draw, 2) ? 2 : 100));
    union event_payload payload = {
        .KeyRotated = {key_numbered(number + draw->round), .possession = {{1}}}};

    if (draw->round > 1)
        draw->signer = key_numbered(number + draw->round - 1);
    else if (draw_one_in(draw, 2))
        payload.KeyRotated.old_key = draw_key(draw);
    return draw_encode(draw, EVENT_KeyRotated, &payload);
}

struct wire_event draw_key_name(struct draw *draw)
{
    union event_payload payload = {.KeyNamed.subject = draw_key(draw)};

    payload.KeyNamed.name = draw_oddity(draw) ? DRAW_TEXT(draw, "a(", "b)", "\x1f", "\xff")
                                              : DRAW_TEXT(draw, "", "build robot", "caf\xc3\xa9");
    return draw_encode(draw, EVENT_KeyNamed, &payload);
}
