/* Random events about two locks, which are taken as leases and as etcd's clients take them. */
#include "tests/oracle/draw/draw.h"

static struct span draw_lock(struct draw *draw)
{
    return DRAW_TEXT(draw, "a/1", "a/1", "a/1", "a/2", "a");
}

static bool is_etcds(const struct model_lease *lease)
{
    return span_begins(lease->resource, span_of_text("a/#etcd/"));
}

static struct wire_event draw_etcd_lease(struct draw *draw)
{
    struct payload_LeaseIssued asked = {.holder = span_of_text("etcd")};

    asked.resource = text_of("a/#etcd/%016x", 26 + draw_below(draw, 6));
    asked.ttl_ms = 4 * draw_duration(draw);
    return draw_encode(draw, EVENT_LeaseIssued, &(union event_payload){.LeaseIssued = asked});
}

/* Mostly of a key on the lease after which it is named. */
static struct object_edit draw_key_put(struct draw *draw, const struct model_lease *session)
{
    const unsigned id = session->resource.data[session->resource.size - 1] - 'a' + 26u;
    const struct span lock = draw_lock(draw);
    struct object_edit edit = {OBJECT_PUT, .lease = session->resource};

    edit.name = draw_one_in(draw, 4) ? text_of("%s/%u", lock.data, id)
                                     : text_of("%s/%x", lock.data, id + draw_one_in(draw, 12));
    if (draw_one_in(draw, 12))
        edit.lease = NO_NAME;
    if (draw_one_in(draw, 20))
        edit.name = text_of("%s/#lease", lock.data);
    return edit;
}

static struct wire_event draw_keys(struct draw *draw, const struct model_lease *session)
{
    static struct object_edits edits;
    const struct model_object *key;

    PICK(key, draw, objects, it->fact.name, span_begins(it->fact.name, span_of_text("a/1/")));
    draw_sign_as(draw, &session->issuer);
    edits.n = 1 + draw_one_in(draw, 6);
    for (uint32_t i = 0; i < edits.n; i++)
        edits.list[i] = draw_key_put(draw, session);
    if (key != nullptr && draw_one_in(draw, 3))
        edits.list[0] = (struct object_edit){OBJECT_DELETE, .name = key->fact.name};
    if (draw_one_in(draw, 30))
        edits.list[0] = (struct object_edit){OBJECT_DELETE_RANGE, span_of_text("a/1/"),
                                             .to = span_of_text("a/10"), .count = 100};
    return draw_encode_edits(draw, &edits,
                             edits.list[0].action != OBJECT_DELETE_RANGE && draw_one_in(draw, 2));
}

/* Also as a gateway waits for its turn, and as the library keeps a session. */
static struct wire_event draw_taking(struct draw *draw, const struct model_lease *session)
{
    const enum event_type type = draw_one_in(draw, 3) ? EVENT_LeaseAwaited : EVENT_LeaseIssued;
    struct payload_LeaseIssued asked = {.resource = draw_lock(draw)};

    asked.holder = DRAW_TEXT(draw, "h", "h", "h", "session", "recalled:h");
    asked.ttl_ms = draw_duration(draw);
    if (draw_one_in(draw, 2))
        PICK(session, draw, leases, it->resource, hash_is_zero(&it->session));
    if (draw_one_in(draw, 8)) {
        asked.resource = span_of_text("a#00000000000000f9");
    } else if (session != nullptr && draw_one_in(draw, 2)) {
        asked.session = session->id;
        draw_sign_as(draw, &session->issuer);
    }
    return draw_encode(draw, type, &(union event_payload){.LeaseIssued = asked});
}

struct wire_event draw_contention(struct draw *draw)
{
    const uint32_t choice = draw_below(draw, 10);
    const struct model_lease *session;

    PICK(session, draw, leases, it->resource, is_etcds(it));
    if (choice < 1 || session == nullptr)
        return draw_etcd_lease(draw);
    if (choice < 6)
        return draw_keys(draw, session);
    return choice < 8 ? draw_taking(draw, session) : draw_renewal(draw);
}

/* A crowd of two: the release, and mostly the lease that keeps the others out. */
struct wire_event draw_recall(struct draw *draw)
{
    const struct span lock = draw_lock(draw);
    const struct model_lease *lease = model_lease(draw->model, draw->space, lock);
    struct payload_LeaseIssued asked = {.resource = lock};

    if (lease != nullptr)
        draw_sign_as(draw, draw_one_in(draw, 2)
                               ? &lease->issuer
                               : &draw->model->capabilities.at[lease->payer].granter);
    asked.holder = DRAW_TEXT(draw, "recalled:h", "recalled:h", "recalled:h", "h");
    asked.ttl_ms = draw_duration(draw);
    if (draw->round == 1 && lease != nullptr)
        return draw_encode(draw, EVENT_LeaseReleased,
                           &(union event_payload){.LeaseReleased = {lock, lease->id}});
    return draw_encode(draw, EVENT_LeaseIssued, &(union event_payload){.LeaseIssued = asked});
}
