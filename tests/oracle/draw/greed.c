/* Crowds of events that fill a table, and single ones with which a member then uses its quota. */
#include "tests/oracle/draw/draw.h"

static const struct model_capability *pick_filler(struct draw *draw)
{
    const struct model_capability *all = draw->model->capabilities.at, *with_quota, *any;
    const uint32_t other_space = draw_below(draw, 2 * draw->model->spaces.n);

    if (draw->round > 0 && other_space < draw->model->spaces.n)
        draw_begin(draw, other_space);
    PICK(with_quota, draw, capabilities, it->id,
         it->state == ROW_LIVE && it->depth > 0 &&
             all[it->depth == 1 ? INDEX(draw->model->capabilities, it) : it->parent].leases_max >
                 0);
    PICK(any, draw, capabilities, it->id,
         it->state == ROW_LIVE && it->depth < 2 && !model_is_t0(&it->subject));
    return with_quota != nullptr && (draw->round == 0 || draw_one_in(draw, 6)) ? with_quota : any;
}

/* T0 gives one of its grants small quotas, so that several fit into the room. */
static struct wire_event draw_quota(struct draw *draw)
{
    const struct model_capability *grant;

    PICK(grant, draw, capabilities, it->id,
         it->state == ROW_LIVE && it->depth == 1 && model_is_t0(&it->granter));
    if (grant == nullptr)
        return draw_grant(draw);
    draw->signer = grant->granter;
    const struct payload_CapabilityAmended asked = {grant->id, .leases_max = 1,
                                                    .actors_max = 1 + draw_below(draw, 2)};
    return draw_encode(draw, EVENT_CapabilityAmended,
                       &(union event_payload){.CapabilityAmended = asked});
}

static struct wire_event draw_new_worker(struct draw *draw, const struct model_capability *parent,
                                         struct span id)
{
    const uint32_t number = N_COMPANIES * (10 + (draw->round + draw_below(draw, 50)) % 50) +
                            parent->subject.b[1] % N_COMPANIES;
    const struct payload_CapabilityDelegated asked = {parent->id, id, key_numbered(number),
                                                      .rights = {1, {span_of_text("*/*")}}};

    return draw_encode(draw, EVENT_CapabilityDelegated,
                       &(union event_payload){.CapabilityDelegated = asked});
}

static struct wire_event draw_new_object(struct draw *draw, struct span name)
{
    static struct object_edits edits = {.n = 1};
    static uint8_t bytes[EVENT_BYTES_MAX];
    struct writer writer = writer_of(bytes, sizeof(bytes));
    const struct model_object *taken_over;
    const int size = draw_one_in(draw, 2) ? 1 : 256 * (int)draw_below(draw, 5);

    PICK(taken_over, draw, objects, it->fact.name, it->fact.name.size < 100);
    if (taken_over != nullptr && draw->round < 3 && draw_one_in(draw, 3))
        name = taken_over->fact.name;
    edits.list[0] =
        (struct object_edit){OBJECT_PUT, .name = name, .value = text_of("%0*d", size, 0)};
    object_edits_write(&edits, &writer);
    return draw_encode(
        draw, EVENT_ObjectsChanged,
        &(union event_payload){.ObjectsChanged.changes = span_of(bytes, writer.size)});
}

struct wire_event draw_greed(struct draw *draw)
{
    if (draw->round == 0 && draw_one_in(draw, 12))
        return draw_quota(draw);
    const struct model_capability *filler = pick_filler(draw);
    const struct span label = text_of("g%u.%u", draw_below(draw, 1000), draw->round);
    if (filler == nullptr)
        return draw_grant(draw);
    const struct span name = text_of("%.*s%s", SPAN_ARGS(filler->prefix), label.data);
    const uint32_t table = draw_below(draw, 7);

    draw->signer = filler->subject;
    if (table < 2)
        return draw_new_worker(draw, filler, label);
    if (table < 5)
        return draw_new_object(draw, name);
    const struct payload_LeaseIssued asked = {name, label, .ttl_ms = 20 * draw_duration(draw)};
    return draw_encode(draw, EVENT_LeaseIssued, &(union event_payload){.LeaseIssued = asked});
}
