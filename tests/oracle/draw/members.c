/*
 * Random events in joint namespaces. Each key belongs to one company. In a run with rivals, a
 * company sends whatever it can sign or has seen, and T0 gives each member only its own keys.
 * Otherwise any key consents to anything.
 */
#include "common/pure/base/must.h"
#include "common/pure/event/joint.h"
#include "common/pure/event/login.h"
#include "tests/oracle/draw/draw.h"

static const struct {
    const char *name, *private_prefix;
} companies[N_COMPANIES + 1] = {{"acme", "c"}, {"bolt", "b"}, {"core", "~"}, {"dyn", "dyn/"}};

static uint32_t company_number(const struct key *key)
{
    return key_is_numbered(key) ? key->b[1] % N_COMPANIES : N_COMPANIES;
}

bool key_is_numbered(const struct key *key)
{
    const struct key numbered = key_numbered(key->b[1]);

    return key_eq(key, &numbered);
}

struct span company_of_key(const struct key *key)
{
    return span_of_text(model_is_t0(key) ? "t0" : companies[company_number(key)].name);
}

struct span company_of_private_name(struct span name)
{
    for (size_t i = 0; i < N_ELEMENTS(companies); i++)
        if (span_begins(name, span_of_text(companies[i].private_prefix)))
            return span_of_text(companies[i].name);
    return NO_NAME;
}

const char *private_prefix_of_key(const struct key *key)
{
    return companies[company_number(key)].private_prefix;
}

/* A key near `key` that belongs to the company of `colleague`. */
static struct key colleague_of(const struct key *colleague, const struct key *key)
{
    return key_numbered(key->b[1] / N_COMPANIES * N_COMPANIES + colleague->b[1] % N_COMPANIES);
}

static struct span draw_member(struct draw *draw, const struct key *key)
{
    if (draw->flavour->joint == JOINT_RIVALS || !draw_one_in(draw, 6))
        return company_of_key(key);
    return DRAW_TEXT(draw, "acme", "bolt", "core", "acme", "bolt", "core", "Acme", "t0", "a.0-z_9");
}

static void adapt_to_root(struct draw *draw, struct payload_KeyEnrolled *asked)
{
    const bool is_for_voting = span_begins(asked->rights.items[0], span_of_text("adjudication/v"));

    if (!draw_one_in(draw, is_for_voting ? 2 : 12))
        asked->capability_id =
            text_of("@%s:%.*s", draw_member(draw, &asked->subject).data,
                    (int)(asked->capability_id.size % 50), asked->capability_id.data);
    if (draw->flavour->joint != JOINT_RIVALS ||
        span_begins(asked->resource_prefix, span_of_text("t")))
        return;
    asked->resource_prefix =
        draw_one_in(draw, 5)
            ? span_of_text(companies[company_number(&asked->subject)].private_prefix)
            : DRAW_TEXT(draw, "a", "a", "t");
}

static void adapt_to_member(struct draw *draw, struct payload_KeyEnrolled *asked)
{
    if (!draw_one_in(draw, 3) && draw->round == 0) {
        const struct key own = colleague_of(&draw->signer, &asked->subject);
        asked->subject = model_newest_key(draw->model, &own);
    }
    if (draw_one_in(draw, 4) && draw->round == 0)
        asked->capability_id = text_of(
            "@%s%c%.*s", company_of_key(&asked->subject).data, draw_oddity(draw) ? ':' : '/',
            (int)(asked->capability_id.size % 50), asked->capability_id.data);
    if (!draw_one_in(draw, 3) && !model_is_t0(&asked->subject))
        asked->member = draw_member(draw, &asked->subject);
}

#define COPY_FIELD(from, kind, field, min, max, need) .field = (from).field,
#define TERMS_OF(from) EVENT_FIELDS_CapabilityGranted(COPY_FIELD, from)

static void adapt_to_login(struct draw *draw, struct payload_KeyEnrolled *asked)
{
    const struct model_capability *first;
    const bool takes_any = draw_one_in(draw, 4);

    PICK(first, draw, capabilities, it->id,
         it->identity.size > 0 && (takes_any || key_eq(&it->granter, &draw->signer)));
    const bool is_further = first != nullptr && draw_one_in(draw, 2);
    if (is_further)
        asked->subject = first->subject;
    if (is_further || draw_oddity(draw))
        asked->capability_id = text_of("%s.%u", login_id_of(&asked->subject).text,
                                       draw_oddity(draw) ? 8 : 1 + (unsigned)draw_below(draw, 7));
    else if (!draw_oddity(draw))
        asked->capability_id = text_of("%s", login_id_of(&asked->subject).text);
    if (!draw_oddity(draw))
        asked->ttl_ms = 4 * draw_duration(draw);
    asked->login = draw_oddity(draw) ? DRAW_TEXT(draw, "", "a (via b)", "\xff")
                                     : DRAW_TEXT(draw, "repo:a", "repo:b");
    if (model_is_joint(draw->model, draw->space) && asked->member.size == 0)
        asked->member = draw_member(draw, &asked->subject);
}

static struct wire_event adapt_grant(struct draw *draw, struct payload_KeyEnrolled asked)
{
    if (draw_oddity(draw) && draw_one_in(draw, 2))
        asked.subject = joint_root_key;
    if (model_is_t0(&draw->signer))
        adapt_to_root(draw, &asked);
    else if (model_is_joint(draw->model, draw->space) || draw_one_in(draw, 8))
        adapt_to_member(draw, &asked);
    else if (draw_one_in(draw, 3)) /* a gift to a key to which somebody may rotate */
        asked.subject = key_numbered(draw->flavour->n_keys + draw_below(draw, 2 * N_COMPANIES));
    asked.consent = (struct sig){{1}};
    if (!model_is_t0(&asked.subject) && !model_is_t0(&draw->signer) && draw->round == 0 &&
        draw_one_in(draw, asked.from.size > 0 ? 3 : 50))
        adapt_to_login(draw, &asked);
    if (asked.member.size > 0 || asked.login.size > 0)
        return draw_encode(draw, EVENT_KeyEnrolled, &(union event_payload){.KeyEnrolled = asked});
    if (asked.from.size > 0 && !model_is_t0(&draw->signer))
        return draw_encode(
            draw, EVENT_CapabilityDelegated,
            &(union event_payload){.CapabilityDelegated = {TERMS_OF(asked).from = asked.from}});
    return draw_encode(draw, EVENT_CapabilityGranted,
                       &(union event_payload){.CapabilityGranted = {TERMS_OF(asked)}});
}

/* A rival can use its own new key, or repeat the possession that another's new key has signed. */
static struct wire_event adapt_rotation(struct draw *draw, struct payload_KeyRotated asked)
{
    const bool repeats = key_is_numbered(&asked.old_key) && draw_one_in(draw, 2);

    if (draw->round == 0 && draw_one_in(draw, 2))
        asked.new_key = key_numbered(draw->flavour->n_keys + draw_below(draw, 2 * N_COMPANIES));
    if (draw->flavour->joint == JOINT_RIVALS)
        asked.new_key = colleague_of(repeats ? &asked.old_key : &draw->signer, &asked.new_key);
    return draw_encode(draw, EVENT_KeyRotated, &(union event_payload){.KeyRotated = asked});
}

struct wire_event draw_adapt_to_members(struct draw *draw, struct wire_event event)
{
    const enum event_type type = event_type_of(event.type);
    union event_payload payload;

    if (draw->flavour->joint == JOINT_NONE ||
        (type != EVENT_CapabilityGranted && type != EVENT_CapabilityDelegated &&
         type != EVENT_KeyRotated) ||
        event_payload_decode(type, model_copy(event.payload), &payload).verdict != PAYLOAD_OK)
        return event;
    if (type == EVENT_KeyRotated)
        return adapt_rotation(draw, payload.KeyRotated);
    if (type == EVENT_CapabilityGranted)
        return adapt_grant(draw, (struct payload_KeyEnrolled){TERMS_OF(payload.CapabilityGranted)});
    return adapt_grant(draw,
                       (struct payload_KeyEnrolled){TERMS_OF(payload.CapabilityDelegated).from =
                                                        payload.CapabilityDelegated.from});
}

struct wire_event draw_assignment_to_member(struct draw *draw)
{
    const bool is_careless = draw_oddity(draw);
    const struct model_capability *child;

    PICK(child, draw, capabilities, it->id,
         is_careless || (it->depth == 1 && it->state == ROW_LIVE));
    /* Among rivals, T0 names no id that may be another member's by the time of the block. */
    if (child == nullptr || draw->flavour->joint == JOINT_NONE ||
        !key_is_numbered(&child->subject) ||
        (draw->flavour->joint == JOINT_RIVALS && child->id.data[0] != '@'))
        return draw_grant(draw);
    struct payload_MemberAssigned asked = {child->id, .member = draw_member(draw, &child->subject)};
    draw_sign_as(draw, &joint_root_key);
    if (draw_one_in(draw, 2)) {
        asked.subject = draw_key(draw);
        if (draw->flavour->joint == JOINT_RIVALS || draw_one_in(draw, 2))
            asked.subject = colleague_of(&child->subject, &asked.subject);
    }
    return draw_encode(draw, EVENT_MemberAssigned, &(union event_payload){.MemberAssigned = asked});
}

struct wire_event draw_loss_of(struct draw *draw, const struct model_capability *held)
{
    const struct key any = draw_key(draw);

    draw->signer = joint_root_key;
    if (held->depth != 1 || !key_is_numbered(&held->subject) || held->id.data[0] != '@')
        return draw_encode(draw, EVENT_CapabilityRevoked,
                           &(union event_payload){.CapabilityRevoked.capability_id = held->id});
    return draw_encode(
        draw, EVENT_MemberAssigned,
        &(union event_payload){
            .MemberAssigned = {held->id, held->member, colleague_of(&held->subject, &any)}});
}

struct wire_event draw_choice_of_reads(struct draw *draw)
{
    if (draw->flavour->joint == JOINT_NONE && !draw_oddity(draw))
        return draw_grant(draw);
    draw_sign_as(draw, &joint_root_key);
    return draw_encode(draw, EVENT_ReadsChosen,
                       &(union event_payload){.ReadsChosen = {!draw_one_in(draw, 5)}});
}
