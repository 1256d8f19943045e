/* Random definitions, consents, steps and votes. */
#include "common/platform/schema/definition_json.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/schema/approval_name.h"
#include "common/pure/schema/policy_capability.h"
#include "common/pure/step/step.h"
#include "tests/oracle/draw/draw.h"
#include "tests/support/fake_sig.h"

constexpr unsigned N_VARIANTS = 4;

/* With single quotes for double ones. Each also gets a step that creates an object as `open`. */
static const struct shape {
    const char *first_step, *states, *steps;
} shapes[] = {
    {"x.Made",
     "'held':{'lapse':{'lease':true,'to':'open'}},'done':{},"
     "'brief':{'lapse':{'lease':true,'after_ms':2000,'to':'none'}}",
     "'x.Moved':{'moves':{'open':['held','brief'],'held':['open','done'],'brief':'brief'},'right':'"
     "job/run'},"
     "'x.Noted':{'from':['open','held','done'],'store':true,'payload':{'properties':{'n':{}}}},"
     "'x.Seen':{'from':['open','held']},'x.Logged':{'to':'none'},"
     "'x.Dropped':{'from':['held','done','late'],'to':'none','by':'creator'}"},
    {"AdjudicationRequested", "'approved':{'lapse':{'after_ms':9000,'to':'late'}}",
     "'AdjudicationVote':{'from':'open','to':'approved','approval':{'denied':'late'}},"
     "'x.Used':{'from':'approved','to':'late','by':'creator'},"
     "'x.Dropped':{'from':['open','approved'],'to':'none','by':'creator'},"
     "'x.Asked':{'from':'late','to':'open','right':'job/run'}"},
    {"ToolRequested", "'second':{'lapse':{'after_ms':20000,'to':'none'}},'approved':{}",
     "'x.Voted':{'from':'open','to':'second','approval':{'denied':'none'},'payload':{'required':['"
     "n']}},"
     "'x.Confirmed':{'from':'second','to':'approved','approval':{'denied':'open'}},"
     "'x.Seen':{'from':['open','approved']},'x.Used':{'from':'approved','to':'none'}"},
    {"x.Made", "'approved':{'lapse':{'after_ms':4000,'to':'none'}}",
     "'x.Voted':{'from':'open','to':'approved','approval':{'denied':'late'}}"},
};

/* A prefix has only a few definitions in a run, so that consents meet registrations. */
static struct span make_variant(const struct flavour *flavour, uint32_t family, uint32_t variant)
{
    struct rng shared = {flavour->seed + family}, own = {fake_mix(shared.state, variant)};
    const uint32_t usual = rng_below(&shared, 6) % N_ELEMENTS(shapes);
    const struct shape *shape = &shapes[rng_chance(&own, 100) ? variant : usual];
    struct rng *policy = rng_chance(&own, 500) ? &own : &shared;
    const uint32_t first = rng_below(policy, 2), n_keys = 1 + (1 + rng_below(policy, 7)) % 4;
    const struct key keys[] = {key_numbered(first), key_numbered(first + 1),
                               key_numbered(first + 2), key_numbered(first + 3)};
    const uint32_t need = 1 + rng_below(policy, n_keys / 2 + 1);
    const struct joint_name groups[][4] = {{{"a"}, {"b"}, {"a"}, {"b"}},
                                           {{"b"}, {"a"}, {"a"}, {"c"}}};
    const uint32_t grouping = need <= 2 ? rng_below(rng_chance(&own, 300) ? &own : policy, 6) : 2;
    const uint32_t bars = rng_below(rng_chance(&own, 200) ? &own : policy, 8);
    const struct definition_options options = {
        keys,
        n_keys,
        need,
        .groups = grouping < 2 ? groups[grouping] : nullptr,
        .veto = flavour->may_bar_votes && bars < 4 ? CHOICE_BARRED : CHOICE_KEPT,
        .own_member = flavour->may_bar_votes && bars % 4 == 0 ? CHOICE_BARRED : CHOICE_KEPT};
    const bool is_retired = variant == N_VARIANTS - 1 && rng_chance(&own, 600);
    const bool has_early_state = rng_chance(&own, 200); /* which renumbers the others */
    const bool has_union = rng_chance(&shared, 150);
    /* Only from rules 5 on may the second follow the first. */
    const char *one_of = variant < 2
                             ? "'oneOf':[{'required':['n']},{'required':['m']}],"
                             : "'oneOf':[{'required':['n']},{'required':['m']},{'const':{}}],";
    const struct span text =
        text_of("{'type':'x',%s'states':{%s%s,'open':{'lapse':{'after_ms':%u,'to':'late'}},"
                "'late':{'lapse':{'after_ms':2000,'to':'none'}}},'steps':{%s%s,'%s':{'to':'open',"
                "'payload':{%s'properties':{'n':{'type':'integer','maximum':%u}}}}}}",
                is_retired ? "'retired':true," : "", has_early_state ? "'aside':{}," : "",
                shape->states, TICK_MS * (4 + rng_below(&own, 80)),
                has_early_state ? "'x.Aside':{'from':'late','to':'aside'}," : "", shape->steps,
                shape->first_step, has_union ? one_of : "", 9 + variant / 2);
    struct definition *definition = nullptr;
    struct error_detail detail = {""};

    for (char *quote; (quote = strchr((const char *)text.data, '\'')) != nullptr;)
        *quote = '"';
    if (definition_of_json(json_loads((const char *)text.data, 0, nullptr),
                           shape != shapes ? &options : nullptr, &definition, &detail) != APM_OK)
        puts(detail.text);
    MUST(definition != nullptr);
    return definition_bytes(definition);
}

/* Each run has a process of its own, so the variants can be kept. */
static struct span draw_variant(struct draw *draw, struct span prefix,
                                const struct model_version *type)
{
    static struct span variants[3][N_VARIANTS];
    const uint32_t family = prefix.size > 2 ? prefix.data[2] % 3u : 0;
    const uint32_t variant = draw_one_in(draw, 3) ? draw_below(draw, N_VARIANTS)
                             : type != nullptr    ? type->number % N_VARIANTS
                                                  : 0;

    if (variants[family][variant].size == 0)
        variants[family][variant] = make_variant(draw->flavour, family, variant);
    return variants[family][variant];
}

static struct hash draw_digest(struct draw *draw, const struct model_version *type)
{
    if (draw_oddity(draw))
        PICK(type, draw, versions, hash_span(&it->digest), true);
    return type != nullptr ? type->digest : (struct hash){{0}};
}

static struct key draw_approver(struct draw *draw, const struct model_version *type)
{
    const struct key any = draw_key(draw);
    const uint32_t choice = draw_below(draw, 12);

    if (type == nullptr || definition_approvers(type->definition).n_keys == 0)
        return any;
    const struct definition_approvers listed = definition_approvers(type->definition);
    return (draw_one_in(draw, 6) ? listed.keys : type->holders)[choice % listed.n_keys];
}

struct wire_event draw_definition(struct draw *draw)
{
    struct payload_SchemaDefined asked = {.resource = draw_type_prefix(draw)};
    const struct model_version *type = model_type(draw->model, draw->space, asked.resource);

    asked.definition = draw_variant(draw, asked.resource, type);
    asked.definition.size -= draw_oddity(draw);
    asked.replaces = draw_digest(draw, type);
    asked.breaking = draw_one_in(draw, 2);
    asked.proposal = draw_one_in(draw, 6);
    return draw_encode(draw, draw_one_in(draw, 3) ? EVENT_SchemaRegistered : EVENT_SchemaDefined,
                       &(union event_payload){.SchemaDefined = asked});
}

static struct span plain_definition(bool is_retired)
{
    json_t *json = json_pack("{s:s, s:o*, s:{s:{s:s}}}", "type", "x", "retired",
                             is_retired ? json_true() : nullptr, "steps", "x.Logged", "to", "none");
    struct definition *definition = nullptr;

    MUST(definition_of_json(json, nullptr, &definition, nullptr) == APM_OK);
    json_decref(json);
    return definition_bytes(definition);
}

/* The same definition with a description that makes it large, and different in each round. */
static struct span padded(struct draw *draw, struct span bytes)
{
    static char description[DEFINITION_BYTES_MAX];
    const int size = draw->round % 7 == 3 ? 900 : 44000 + 500 * (int)(draw->round % 3);
    struct definition *definition = nullptr;

    MUST(definition_of_bytes(bytes, &definition, nullptr) == APM_OK);
    json_t *json = definition_json(definition);
    definition_free(definition);
    (void)snprintf(description, sizeof(description), "%0*u", size, draw->round);
    (void)json_object_set_new(json, "description", json_string(description));
    MUST(definition_of_json(json, nullptr, &definition, nullptr) == APM_OK);
    bytes = model_copy(definition_bytes(definition));
    definition_free(definition);
    json_decref(json);
    return bytes;
}

/* A crowd either replaces one type again and again, or adds a type in each round. All its rounds
 * draw the same numbers. */
struct wire_event draw_versions(struct draw *draw)
{
    if (draw->round == 0)
        return draw_definition(draw);
    const bool adds_types = draw_one_in(draw, 5), retires = draw_one_in(draw, 2);
    struct span prefix = draw_type_prefix(draw);
    if (adds_types)
        prefix = text_of("t/w%u/", (retires ? (draw->round + 1) / 2 : draw->round) % 25);
    const struct model_version *type = model_type(draw->model, draw->space, prefix);
    const bool is_first = draw->round == 1 || (adds_types && (!retires || draw->round % 2 == 1));
    struct payload_SchemaDefined asked = {.resource = prefix, .breaking = 1};

    if (type != nullptr && !draw_one_in(draw, 4))
        draw->signer = model_newest_key(draw->model, &type->registrant);
    asked.definition =
        adds_types ? plain_definition(retires && !is_first) : draw_variant(draw, prefix, type);
    asked.definition = padded(draw, asked.definition);
    asked.replaces = !is_first ? draw->last_version : draw_digest(draw, type);
    draw->last_version = definition_digest(asked.definition);
    return draw_encode(draw, EVENT_SchemaDefined, &(union event_payload){.SchemaDefined = asked});
}

struct wire_event draw_consent(struct draw *draw)
{
    struct payload_SchemaApproved asked = {.resource = draw_type_prefix(draw)};
    const struct model_version *type = model_type(draw->model, draw->space, asked.resource);
    const struct key approver = draw_approver(draw, type);

    asked.digest = definition_digest(draw_variant(draw, asked.resource, type));
    asked.replaces = draw_digest(draw, type);
    draw_sign_as(draw, &approver);
    return draw_encode(draw, EVENT_SchemaApproved, &(union event_payload){.SchemaApproved = asked});
}

/* A capability for an approver, as `apm2 approval policy` grants it, or nearly so. */
struct wire_event draw_seat(struct draw *draw)
{
    const struct span prefix = draw_type_prefix(draw);
    struct payload_CapabilityGranted asked = {
        .subject = draw_approver(draw, model_type(draw->model, draw->space, prefix)),
        .rights = {1, {span_of_text(POLICY_APPROVER_RIGHT)}}};

    const struct joint_name member = joint_name_of(company_of_key(&asked.subject));
    struct policy_capability_id id =
        policy_capability_id(POLICY_APPROVER_ROLE, &asked.subject, prefix);
    if (draw->flavour->joint != JOINT_NONE && draw_one_in(draw, 2))
        id = policy_capability_reserved(&id, &member);
    asked.capability_id =
        draw_one_in(draw, 2) ? text_of("%s", id.text) : text_of("v%u", draw_below(draw, 8));
    asked.resource_prefix = draw_one_in(draw, 3) ? DRAW_TEXT(draw, "", "t", "t/") : prefix;
    asked.ttl_ms = draw_one_in(draw, 3) ? draw_duration(draw) : 0;
    return draw_encode(draw, EVENT_CapabilityGranted,
                       &(union event_payload){.CapabilityGranted = asked});
}

/* ---- steps ---- */

/* Mostly one that starts from the state, and preferably a vote or else the creator's. */
static uint32_t draw_rule(struct draw *draw, const struct definition *definition, uint32_t from,
                          bool prefers_creator)
{
    const bool is_careless = draw_oddity(draw), prefers_vote = !draw_one_in(draw, 3);
    uint64_t best = 0;
    uint32_t chosen = 0;

    for (uint32_t i = 0; i < definition_n_steps(definition); i++) {
        const struct definition_step rule = definition_step(definition, i);
        const bool starts = (rule.from >> from & 1) != 0;
        if (prefers_creator && rule.is_creator_only && starts)
            return i;
        if (prefers_vote && rule.needs_approval && (starts || rule.only_target == from))
            return i;
        if ((starts || is_careless) && draw_beats(draw, rule.name, &best))
            chosen = i;
    }
    return chosen;
}

static void draw_conditions(struct draw *draw, const struct object_fact *now,
                            struct step_envelope *asked)
{
    asked->has_if_revision = draw_one_in(draw, 12);
    if (asked->has_if_revision)
        asked->if_revision = now->revision + draw_one_in(draw, 3);
    if (draw_one_in(draw, 12))
        asked->if_digest = hash_bytes(draw_one_in(draw, 3) ? NO_NAME : now->value);
    if (draw_oddity(draw))
        asked->before_ms = draw->time_ms + draw_below(draw, 2);
    if (draw_one_in(draw, 12))
        asked->ttl_ms = draw_duration(draw);
}

/* Often lets another key of the member sign. */
static void draw_colleague(struct draw *draw, struct span member)
{
    const struct model_capability *held;

    PICK(held, draw, capabilities, it->id,
         it->state == ROW_LIVE &&
             span_eq(model_member_of(draw->model, INDEX(draw->model->capabilities, it)), member));
    if (held != nullptr && draw_one_in(draw, 2))
        draw->signer = held->subject;
}

static struct span draw_envelope(struct draw *draw, const struct model_version *type,
                                 struct step_envelope *asked)
{
    static const enum step_vote votes[] = {STEP_VOTE_YES,   STEP_VOTE_YES, STEP_VOTE_YES,
                                           STEP_VOTE_YES,   STEP_VOTE_NO,  STEP_VOTE_RETRACT,
                                           STEP_VOTE_CANCEL};
    const struct definition *definition = type->definition;
    const struct model_object *object = model_object(draw->model, draw->space, asked->resource);
    const struct object_fact now = object != nullptr
                                       ? object->fact
                                       : (struct object_fact){.typed.state = span_of_text("none")};
    const uint32_t from = definition_find_state(definition, now.typed.state),
                   step = draw_rule(draw, definition, from,
                                    object != nullptr && object->member.size > 0 &&
                                        draw->seed % 2 == 0);
    const struct definition_step rule = definition_step(definition, step);
    const struct key approver = draw_approver(draw, type);
    const struct key creator = object != nullptr && !draw_one_in(draw, 6)
                                   ? model_creator(draw->model, object)
                                   : now.typed.creator;
    uint32_t to = draw_below(draw, definition_n_states(definition));

    if (!draw_oddity(draw) && rule.to[from] != 0)
        while ((rule.to[from] >> to & 1) == 0)
            to = (to + 1) % (DEFINITION_NONE + 1);
    if (!draw_one_in(draw, 4) && rule.to[from] != 0)
        asked->state = definition_state(definition, to).name;
    draw_sign_as(draw, rule.needs_approval                         ? &approver
                       : rule.is_creator_only && object != nullptr ? &creator
                                                                   : nullptr);
    if (rule.is_creator_only && object != nullptr && object->member.size > 0)
        draw_colleague(draw, object->member);
    if (draw_oddity(draw) != rule.needs_approval) {
        asked->vote = votes[draw_below(draw, N_ELEMENTS(votes))];
        if (from == rule.only_target && draw_one_in(draw, 3))
            asked->vote = STEP_VOTE_CANCEL;
        asked->request = now.typed.request_revision + (draw_oddity(draw) || object == nullptr);
    }
    if (draw_oddity(draw) != (definition_state(definition, to).lapses_with_lease && !rule.stays))
        draw_lease(draw, &asked->lease, &asked->lease_id);
    const struct span data = text_of("\x81\xa1n%c", 1 + (int)draw_below(draw, 10));
    if (draw_oddity(draw) !=
        definition_check_payload(definition, step, span_of_text("\x81\xa1n\1"), nullptr))
        asked->data = data;
    if (!draw_oddity(draw) && definition_passes(definition, step) > 1)
        asked->passes = definition_passes(definition, step);
    draw_conditions(draw, &now, asked);
    return rule.name;
}

/* The id that the library derives for this content, and for the signer or another key. */
static struct span draw_derived_id(struct draw *draw, struct span prefix,
                                   const struct step_envelope *asked)
{
    const struct key other = draw_key(draw);
    const struct hash digest =
        approval_digest(draw_one_in(draw, 2) ? &other : &draw->signer, step_data(asked));
    char name[APPROVAL_NAME_DIGITS + 1];

    approval_name(&digest, prefix, name);
    return text_of("%s%s", prefix.data, name);
}

/* One with which the creator of a member's object could take its steps; nullptr: there is none. */
static const struct model_capability *pick_capability_of_creator(struct draw *draw,
                                                                 struct span name)
{
    const struct model_object *object = model_object(draw->model, draw->space, name);
    const struct model_capability *held;

    if (object == nullptr || object->member.size == 0)
        return nullptr;
    const struct key creator = model_creator(draw->model, object);
    PICK(held, draw, capabilities, it->id,
         it->state == ROW_LIVE && key_eq(&it->subject, &creator) && span_begins(name, it->prefix));
    return held;
}

struct wire_event draw_step(struct draw *draw)
{
    static uint8_t bytes[EVENT_ENCODED_MAX];
    const struct span prefix = draw_type_prefix(draw);
    struct step_envelope asked = {.resource = text_of("%s%u", prefix.data, draw_below(draw, 3))};
    const struct model_version *type = model_type(draw->model, draw->space, asked.resource);
    struct wire_event event = {.type = span_of_text("x.Made"), .schema = draw_digest(draw, type)};

    const struct model_capability *of_creator = pick_capability_of_creator(draw, asked.resource);
    if (of_creator != nullptr && draw_one_in(draw, 4))
        return draw_loss_of(draw, of_creator);
    if (type != nullptr)
        event.type = draw_envelope(draw, type, &asked);
    else if (!draw_one_in(draw, 4))
        return draw_definition(draw);
    if (model_object(draw->model, draw->space, asked.resource) == nullptr && draw_one_in(draw, 10))
        asked.resource = draw_derived_id(draw, prefix, &asked);
    event.payload = span_of(bytes, step_envelope_encode(&asked, bytes, sizeof(bytes)));
    return event;
}
