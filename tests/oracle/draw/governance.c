/* Random changes that T0 approves. */
#include <inttypes.h>

#include "common/pure/event/approval.h"
#include "common/pure/governance/rules.h"
#include "tests/oracle/draw/draw.h"
#include "common/pure/event/joint.h"

/* Execution does not look at the signatures. */
static struct span draw_approvals(struct draw *draw)
{
    static struct approvals approvals;

    approvals.n = 0;
    for (uint32_t i = draw_oddity(draw) ? 2 : draw_below(draw, 2); i < 3; i++)
        approvals.list[approvals.n++].key = key_numbered(FIRST_T0_KEY + i);
    for (uint32_t i = 0; i < N_VALIDATORS; i++)
        approvals.list[approvals.n++].key = key_numbered(FIRST_VALIDATOR_KEY + i);
    return approvals_bytes(&approvals);
}

/* Mostly near an end of the time in which a former set's mark counts. */
static uint64_t draw_marked_expiry(struct draw *draw)
{
    static const uint64_t lives_ms[] = {60000, 3600000, 3600000, APPROVAL_LIFE_MAX_MS};
    const struct model *model = draw->model;
    const uint32_t i = draw_below(draw, model->former_t0.n + 1);
    const struct model_taken_back set =
        i < model->former_t0.n ? model->former_t0.at[i]
                               : (struct model_taken_back){model_t0_digest(model), draw->time_ms};
    const uint64_t life_ms = lives_ms[draw_below(draw, N_ELEMENTS(lives_ms))];

    return model_marked_time(&set.id, draw_one_in(draw, 2) ? 1000 : 60000, set.at_ms + life_ms);
}

static uint64_t draw_expiry(struct draw *draw)
{
    const bool is_wrong = draw_oddity(draw);

    if (draw_one_in(draw, 3))
        return draw_marked_expiry(draw);
    return draw->time_ms + (draw_one_in(draw, 2) ? !is_wrong : APPROVAL_LIFE_MAX_MS + is_wrong);
}

static struct span draw_assignment(struct draw *draw)
{
    const struct model_parameters *now = &draw->model->parameters;
    const enum limit limit = draw_below(draw, LIMITS);

    if (draw->flavour->has_locks && now->rules_version < rules_known)
        return text_of("rules_version=%" PRIu64, rules_known);
    if (draw_one_in(draw, now->rules_version < rules_known ? 4 : 20))
        return text_of("rules_version=%u", 1 + draw_below(draw, (uint32_t)rules_known));
    if (draw_one_in(draw, 4))
        return text_of("%s=%" PRIu64, limit_info(limit)->name,
                       now->limits[limit] - 1 + draw_below(draw, 4));
    if (draw_one_in(draw, 6))
        return text_of("revisions=%u", draw_below(draw, draw_one_in(draw, 2) ? 20 : 100000));
    if (draw_one_in(draw, 20))
        return DRAW_TEXT(draw, "room=1MiB", "room=200MiB", "room=2048MiB", "room=2049MiB",
                         "room=0MiB", "room=1", "room=1GiB", "object_cells_max=16777217",
                         "revisions=100000000000000");
    if (draw_oddity(draw))
        return DRAW_TEXT(draw, "reads_open=2", "leases_max=4194305", "colour=1", "clock",
                         "clock.kernel=1", "reads.kernel=1", "reads.=prefix");
    if (draw_one_in(draw, 4))
        return text_of("reads.%s=%s", DRAW_TEXT(draw, "kernel", "kernel", "team", "new").data,
                       draw_one_in(draw, 5) ? "all" : "prefix");
    return DRAW_TEXT(draw, "reads_open=0", "reads_open=1", "clock=resume", "clock=resume",
                     "clock=resume", "revisions=raise", "clock.team=wall", "clock.team=hlc",
                     "clock.new=wall");
}

/* One of a few proposals that stay the same for a day, so that a void can name one beforehand. */
static enum event_type draw_standing(struct draw *draw, union event_payload *ret_payload)
{
    const uint64_t day_ms = APPROVAL_LIFE_MAX_MS / 30,
                   end_ms = (draw->time_ms / day_ms + 9) * day_ms;

    if (draw_one_in(draw, 3)) {
        ret_payload->ProposalVoided = (struct payload_ProposalVoided){.proposal = {{1}}, end_ms};
        return EVENT_ProposalVoided;
    }
    ret_payload->ParameterChanged = (struct payload_ParameterChanged){
        .assignment = DRAW_TEXT(draw, "reads_open=1", "clock=resume"),
        draw->model->n_parameter_changes + 1,
        end_ms};
    return EVENT_ParameterChanged;
}

/* The same keys in another order, so that the drawn approvals stay T0's. */
static struct payload_RootSetChanged draw_t0(struct draw *draw)
{
    static struct key keys[3];
    const uint32_t first = draw_below(draw, 3), step = 1 + draw_below(draw, 2);

    for (uint32_t i = 0; i < N_ELEMENTS(keys); i++)
        keys[i] = key_numbered(FIRST_T0_KEY + (first + i * step) % 3);
    return (struct payload_RootSetChanged){.keys = span_of(keys, sizeof(keys)),
                                           1 + draw_below(draw, 2),
                                           model_t0_digest(draw->model),
                                           draw_expiry(draw)};
}

/* A standing proposal, its void, or other T0 keys. */
static struct wire_event draw_taking_back(struct draw *draw)
{
    union event_payload payload = {0};
    enum event_type type = draw_standing(draw, &payload);
    const uint32_t choice = draw_below(draw, 5);

    if (choice < 2) {
        const struct hash id = approval_content(&(struct hash){{0}}, type, &payload);
        payload.ProposalVoided = (struct payload_ProposalVoided){.proposal = id, draw_expiry(draw)};
        type = EVENT_ProposalVoided;
    } else if (choice == 2) {
        payload.RootSetChanged = draw_t0(draw);
        type = EVENT_RootSetChanged;
    }
    *approvals_of(type, &payload) = draw_approvals(draw);
    return draw_encode(draw, type, &payload);
}

struct wire_event draw_parameter(struct draw *draw)
{
    struct payload_ParameterChanged asked = {.assignment = draw_assignment(draw)};

    if (draw_one_in(draw, draw->model->rules >= RULES_VOIDING ? 2 : 8))
        return draw_taking_back(draw);
    asked.number = draw->model->n_parameter_changes + 1 + draw_oddity(draw);
    asked.expires_at_ms = draw_expiry(draw);
    asked.approvals = draw_approvals(draw);
    return draw_encode(draw, EVENT_ParameterChanged,
                       &(union event_payload){.ParameterChanged = asked});
}

struct wire_event draw_namespace(struct draw *draw)
{
    struct payload_NamespaceRootReplaced asked = {.owner = draw_key(draw)};
    const bool creates = draw_one_in(draw, 3);

    if (draw->flavour->joint == JOINT_RIVALS
            ? !creates && draw->space == 0
            : draw->flavour->joint == JOINT_ANYHOW && !draw_one_in(draw, 4))
        asked.owner = joint_root_key;
    if (creates)
        draw->space_name = span_of_text("new");
    asked.name = draw_oddity(draw) ? span_of_text("team") : draw->space_name;
    asked.expires_at_ms = draw_expiry(draw);
    asked.approvals = draw_approvals(draw);
    if (creates)
        return draw_encode(
            draw, EVENT_NamespaceCreated,
            &(union event_payload){.NamespaceCreated = {asked.name, asked.owner,
                                                        asked.expires_at_ms, asked.approvals}});
    asked.capability_id = DRAW_TEXT(draw, "root", "root", "root", "second", "c0");
    asked.number = draw->model->spaces.at[draw->space].n_root_changes + 1 + draw_oddity(draw);
    asked.keep_delegations = !draw_one_in(draw, draw->flavour->joint == JOINT_NONE ? 2 : 6);
    asked.release_leases = draw_one_in(draw, 2);
    return draw_encode(draw, EVENT_NamespaceRootReplaced,
                       &(union event_payload){.NamespaceRootReplaced = asked});
}

struct wire_event draw_root_approval(struct draw *draw, struct payload_RootActsApproved asked)
{
    if (draw_oddity(draw))
        asked.name = span_of_text("team");
    asked.number += draw_oddity(draw);
    asked.acts.b[0] ^= draw_oddity(draw);
    asked.expires_at_ms = draw_expiry(draw);
    asked.approvals = draw_approvals(draw);
    return draw_encode(draw, EVENT_RootActsApproved,
                       &(union event_payload){.RootActsApproved = asked});
}
