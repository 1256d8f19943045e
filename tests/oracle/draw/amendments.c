/* Random amendments of capabilities. */
#include "tests/oracle/draw/draw.h"

/* Mostly one on which something depends: a child, a lease or a place in a queue. */
static const struct model_capability *pick_amended(struct draw *draw)
{
    const struct model_capability *all = draw->model->capabilities.at, *any, *child;
    const bool is_careless = draw_oddity(draw);
    const struct model_waiter *waiter;
    const struct model_lease *lease;

    PICK(any, draw, capabilities, it->id, is_careless || (it->depth > 0 && it->state == ROW_LIVE));
    PICK(child, draw, capabilities, it->id, it->depth > 1 && it->state == ROW_LIVE);
    PICK(lease, draw, leases, it->resource, all[it->payer].depth > 0);
    PICK(waiter, draw, waiters, hash_span(&it->id), all[it->payer].depth > 0);
    const struct model_capability *const choices[] = {
        child != nullptr ? &all[child->parent] : any, child != nullptr ? &all[child->parent] : any,
        lease != nullptr ? &all[lease->payer] : any, waiter != nullptr ? &all[waiter->payer] : any,
        any};
    const struct model_capability *chosen = choices[draw_below(draw, N_ELEMENTS(choices))];
    return chosen != nullptr && chosen->depth > 1 && draw_one_in(draw, 4) ? &all[chosen->parent]
                                                                          : chosen;
}

static void draw_changes(struct draw *draw, struct payload_CapabilityAmended *asked)
{
    struct flavour narrow = *draw->flavour;
    const struct flavour *usual = draw->flavour;

    narrow.narrowness = 1;
    draw->flavour = &narrow;
    const struct payload_CapabilityGranted terms = draw_terms(draw);
    draw->flavour = usual;
    if (draw_one_in(draw, 3))
        asked->rights =
            draw_one_in(draw, 4) ? (struct event_list){1, {span_of_text("*/*")}} : terms.rights;
    if (draw_one_in(draw, 3))
        asked->resource_prefix = terms.resource_prefix;
    asked->ttl_ms = terms.ttl_ms;
    asked->expires_at_ms = terms.expires_at_ms;
    asked->leases_max = draw_one_in(draw, 2) ? terms.leases_max : 0;
    asked->actors_max = terms.actors_max;
    asked->lease_ttl_max_ms = draw_one_in(draw, 3) ? draw_duration(draw) : 0;
    while (asked->reset.n < 5 && draw_one_in(draw, 4))
        asked->reset.items[asked->reset.n++] =
            draw_oddity(draw) ? span_of_text("rights")
                              : DRAW_TEXT(draw, "resource_prefix", "expires_at_ms", "leases_max",
                                          "actors_max", "lease_ttl_max_ms");
}

static struct wire_event draw_extension(struct draw *draw, const struct model_capability *login)
{
    const struct payload_LoginExtended asked = {
        draw_oddity(draw) ? span_of_text("c0") : login->id,
        draw_one_in(draw, 8) ? DRAW_TEXT(draw, "repo:a", "repo:b", "repo:") : login->identity,
        1 + 4 * draw_duration(draw), 1 + 8 * draw_duration(draw)};

    if (!draw_one_in(draw, 8))
        draw_sign_as(draw, &draw->model->capabilities.at[login->parent].subject);
    return draw_encode(draw, EVENT_LoginExtended, &(union event_payload){.LoginExtended = asked});
}

struct wire_event draw_amendment(struct draw *draw)
{
    const struct model_capability *login;
    const bool takes_ended = draw_oddity(draw);

    PICK(login, draw, capabilities, it->id,
         it->identity.size > 0 && (takes_ended || it->state == ROW_LIVE));
    if (login != nullptr && draw_one_in(draw, 2))
        return draw_extension(draw, login);
    const struct model_capability *all = draw->model->capabilities.at;
    const struct model_capability *amended = pick_amended(draw);
    struct payload_CapabilityAmended asked = {.capability_id = span_of_text("c0")};

    draw_changes(draw, &asked);
    asked.descendants_max = draw_one_in(draw, 3) ? draw_below(draw, 4) : 200;
    if (amended != nullptr) {
        const struct model_capability *ancestor =
            amended->depth > 0 ? &all[amended->parent] : amended;
        if (ancestor->depth > 0 && draw_one_in(draw, 3))
            ancestor = &all[ancestor->parent];
        asked.capability_id = amended->id;
        draw_sign_as(draw, &ancestor->subject);
    }
    /* Among rivals, T0 gives no member the private names of another. */
    if (draw->flavour->joint == JOINT_RIVALS && model_is_t0(&draw->signer)) {
        asked.reset.n = 0;
        if (asked.resource_prefix.size > 0)
            asked.resource_prefix = DRAW_TEXT(draw, "a", "a/", "t");
    }
    return draw_encode(draw, EVENT_CapabilityAmended,
                       &(union event_payload){.CapabilityAmended = asked});
}
