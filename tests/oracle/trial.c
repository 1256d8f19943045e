#include <inttypes.h>
#include <stdio.h>
#include <sys/mman.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/ledger/records.h"
#include "common/pure/object/object_edit.h"
#include "services/consensus/authority/submission/permit.h"
#include "services/consensus/authority/query/row_walk.h"
#include "tests/oracle/trial.h"
#include "tests/support/state_bytes.h"

static void *new_arena(const struct authority_genesis *genesis)
{
    void *arena = mmap(nullptr, execution_size(&genesis->limits), PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

    MUST(arena != MAP_FAILED);
    return arena;
}

static const struct model *model_of_genesis(const struct authority_genesis *genesis,
                                            bool has_rivals)
{
    static const struct model_companies companies = {"kernel", company_of_key,
                                                     company_of_private_name};
    const struct authority_limits *limits = &genesis->limits;
    struct model_root *roots = mem_new(genesis->n_grants, sizeof(*roots));
    struct hash *schemas = mem_new(EVENT_NONE + 1, sizeof(*schemas));
    struct model_parameters parameters = {
        .companies = has_rivals ? &companies : nullptr,
        .rules_version = genesis->parameters.rules_version,
        .reads_open = genesis->parameters.reads_open,
        .time_ahead_max_ms = genesis->time_ahead_max_ms,
        .created_ms = genesis->created_ms,
        .expiry_heights_max = limits->expiry_heights_max,
        .limits = {limits->leases, limits->capabilities, limits->actors, limits->objects,
                   limits->object_cells},
        .t0_keys = span_of(genesis->t0->keys, genesis->t0->n * sizeof(struct key)),
        .t0_threshold = genesis->t0->threshold,
        .schemas = schemas};

    for (uint32_t i = 0; i < genesis->n_schemas; i++)
        schemas[event_type_of(genesis->schemas[i].type)] = genesis->schemas[i].digest;
    for (uint32_t i = 0; i < genesis->n_grants; i++) {
        const struct authority_grant *grant = &genesis->grants[i];
        roots[i] =
            (struct model_root){grant->space, grant->id, rights_text(&grant->rights), grant->actor};
    }
    return model_new(&parameters, roots, genesis->n_grants);
}

void trial_begin(struct trial *trial, const struct script *script, bool traces)
{
    const struct authority_genesis *genesis = &script->genesis;
    const struct authority_limits *limits = &genesis->limits;

    *trial = (struct trial){
        genesis, traces,
        .models = {model_of_genesis(genesis, script->flavour.joint == JOINT_RIVALS)}};
    MUST(execution_init(new_arena(genesis), execution_size(limits), genesis,
                        &(struct slot_seed){{1}}, &trial->execution) == APM_OK);
    if (traces)
        printf("rules %" PRIu64 ", %u roots, time_ahead_max_ms %" PRIu64
               "; room for %u leases, %u capabilities, %u actors, %u objects, %u cells\n",
               genesis->parameters.rules_version, genesis->n_grants, genesis->time_ahead_max_ms,
               limits->leases, limits->capabilities, limits->actors, limits->objects,
               limits->object_cells);
}

/* ---- saved states ---- */

static struct span save(const struct execution *execution)
{
    static uint8_t memory[16 * MIB]; /* large definitions may fill several namespaces */
    struct state_bytes bytes = {.data = memory, .capacity = sizeof(memory)};
    struct codec codec = {.sink = state_bytes_sink(&bytes)};

    execution_save(execution, &codec);
    return codec_end(&codec) == nullptr ? model_copy(state_bytes_span(&bytes)) : NO_NAME;
}

/* A saved state has no history, so lists of the blocks before it have to be refused. */
static const char *check_forgotten(const struct trial *trial)
{
    const struct authority *authority = execution_authority(trial->restored);
    const struct object_search before = {.space = span_of_text("kernel"),
                                         .height = trial->restored_height - 1};

    if (before.height > 0 && (authority_remembers(authority, before.height, trial->height) ||
                              authority_remembers_objects(authority, &before, trial->height)))
        return "a restored state claims to know an earlier block";
    return nullptr;
}

static const char *restore(struct trial *trial)
{
    struct span left = save(trial->execution);
    struct codec codec = {.source = &(struct codec_source){state_bytes_next, &left}};

    if (left.size == 0)
        return "the state cannot be saved";
    if (trial->restored != nullptr && !span_eq(left, save(trial->restored)))
        return "a restored state saves other bytes";
    trial->restored =
        execution_load(new_arena(trial->genesis), execution_size(&trial->genesis->limits),
                       trial->genesis, &(struct slot_seed){{2}}, &codec);
    trial->restored_height = trial->height;
    if (codec_end(&codec) != nullptr)
        return mem_printf("the saved state cannot be loaded: %s", codec.fault);
    EXPECT_SAME(check_forgotten(trial));
    return compare_state(trial_model(trial), execution_authority(trial->restored));
}

const char *trial_end(struct trial *trial)
{
    return trial->height > 0 ? restore(trial) : nullptr;
}

/* It executes the block in small parts. */
static const char *follow_with_restored(struct trial *trial, const struct model_block *block,
                                        const struct executed *first, struct draw draw)
{
    const struct executed *second = nullptr;

    execution_begin(trial->restored, block->header, block->bundles, block->n_bundles);
    while (second == nullptr)
        second = execution_go_on(trial->restored, 2);
    if (!hash_eq(&first->state_root, &second->state_root))
        return "a restored state reaches another root";
    EXPECT_SAME(check_forgotten(trial));
    return draw_one_in(&draw, 4) ? trial_ask(trial, trial->restored, draw) : nullptr;
}

/* ---- what a node says about a block's first event before it is ordered ---- */

struct forecast {
    enum outcome of_admission, of_rights, of_voters;
};

static struct forecast make_forecast(const struct trial *trial, const struct trial_block *block)
{
    static struct permit permit;
    static struct members next;
    const struct authority *authority = execution_authority(trial->execution);
    const struct authority_refusal refusal =
        authority_admit(authority, block->bundles, trial->height + 1);

    permit.codes[0] = OUTCOME_APPLIED;
    authority_permit(authority, block->bundles, block->time_ms, &permit);
    return (struct forecast){refusal.event % block->bundles->events.n == 0 ? refusal.code
                                                                           : OUTCOME_APPLIED,
                             permit.codes[0],
                             authority_judge_change(authority, block->bundles, trial->height + 1,
                                                    block->time_ms, &next)};
}

static bool expects_range(const struct bundle_view *bundle)
{
    static struct object_edits edits;
    union event_payload payload;
    struct wire_event event;
    struct span bytes;

    MUST(blobs_next(&bundle->events, &(size_t){0}, &bytes) &&
         wire_decode_as(WIRE_event, bytes, &event) == WIRE_OK);
    if (event_payload_decode(event_type_of(event.type), event.payload, &payload).verdict !=
        PAYLOAD_OK)
        return false;
    object_edits_reopen(payload.ObjectsChanged.changes, &edits);
    for (uint32_t i = 0; i < edits.n; i++)
        if (edits.list[i].action == OBJECT_EXPECT_RANGE)
            return true;
    return false;
}

static const char *compare_forecast(const struct trial *trial, const struct trial_block *block,
                                    struct forecast said)
{
    const struct model_record *first = trial_model(trial)->records.at;
    const enum event_type type = event_type_of(first->type);
    const enum outcome due = first->outcome;
    const bool is_malformed = due == OUTCOME_REPLAYED || due == OUTCOME_EXPIRED ||
                              due == OUTCOME_UNKNOWN_NAMESPACE || due == OUTCOME_DERIVED_TYPE;
    /* These also give NO_RIGHT for the capability that they name. */
    const bool names_capability = type == EVENT_CapabilityRevoked ||
                                  type == EVENT_CapabilityAmended || type == EVENT_LoginExtended ||
                                  type == EVENT_CapabilityDelegated || type == EVENT_KeyEnrolled;
    /* Before ordering, an expected range needs its right under all rules. */
    const bool is_stricter = type == EVENT_ObjectsChanged && !hash_is_zero(&first->bundle) &&
                             trial_model(trial)->rules < 4 && said.of_rights == OUTCOME_NO_RIGHT &&
                             expects_range(block->bundles);
    /* New rules can end a vote at the beginning of their first block. */
    const bool begins_rules = trial->models[trial->height - 1]->rules != trial_model(trial)->rules;

    /* Whatever has ended at the beginning of the block may have changed the outcome. */
    if (hash_is_zero(&first->bundle) || trial->models[trial->height - 1]->time_ms != block->time_ms)
        return nullptr;
    if (said.of_admission != OUTCOME_APPLIED || is_malformed)
        EXPECT_EQUAL(first->type, said.of_admission, due);
    else if ((due == OUTCOME_APPLIED && !is_stricter) || type == EVENT_RootActsApproved ||
             type == EVENT_ProposalVoided || (due == OUTCOME_NO_RIGHT && !names_capability))
        EXPECT_EQUAL(first->type, said.of_rights, due);
    else if (due == OUTCOME_VOTE_NOT_APPROVER || due == OUTCOME_NAME_NOT_ALLOWED ||
             (due == OUTCOME_VOTE_REVOKED && !begins_rules))
        EXPECT_EQUAL(first->type, said.of_rights == due || said.of_rights == OUTCOME_NO_RIGHT,
                     true);
    if (type == EVENT_NONE || !event_changes_set(type) || block->bundles->events.n > 1)
        EXPECT_EQUAL(first->type, said.of_voters == OUTCOME_APPLIED, false);
    else if (due != OUTCOME_NOT_ALONE && due != OUTCOME_STATE_FULL)
        EXPECT_EQUAL(first->type, said.of_voters, due);
    return nullptr;
}

/* ---- blocks ---- */

static const char *describe(struct span bytes)
{
    struct wire_event event;

    MUST(wire_decode_as(WIRE_event, bytes, &event) == WIRE_OK);
    return model_describe(event.type, event.payload);
}

/* Before the execution, which may abort. */
static void print_events(const struct model_block *block)
{
    printf("block %" PRIu64 " at %" PRIu64 "\n", block->header->height, block->header->time_ms);
    for (const struct bundle_view *bundle = block->bundles;
         bundle < block->bundles + block->n_bundles; bundle++)
        for (uint32_t i = 0; i < bundle->events.n; i++)
            printf("  %02x%02x..%02x by ee%02x in %.*s: %s\n", bundle->id.b[0], bundle->id.b[1], i,
                   bundle->body.actor.b[1], SPAN_ARGS(bundle->body.space),
                   describe(bundle->events.items[i]));
}

static void print_results(const struct executed *executed)
{
    struct outcomes_view view;
    struct outcomes_derived derived;

    MUST(outcomes_parse(executed->outcomes, &view));
    for (size_t i = 0; i < view.codes.size; i++)
        if (view.codes.data[i] != OUTCOME_APPLIED)
            printf("    event %zu: %s\n", i + 1, outcome_name(view.codes.data[i]));
    for (size_t cursor = 0; outcomes_next(&view, &cursor, &derived);)
        printf("    after %" PRIu64 " events: %s\n", derived.after, describe(derived.event));
}

const char *trial_apply(struct trial *trial, const struct trial_block *block, struct draw draw)
{
    const struct wire_header header = {.rules_version =
                                           trial_model(trial)->parameters.rules_version,
                                       .height = trial->height + 1,
                                       .time_ms = block->time_ms,
                                       .handoff = block->leaps ? HEADER_LEAPS : 0,
                                       .next_set = {{block->is_config}}};
    const struct forecast forecast =
        block->n_bundles > 0 ? make_forecast(trial, block) : (struct forecast){0};
    struct model_block result = {&header,
                                 block->bundles,
                                 block->n_bundles,
                                 .compare = compare_state,
                                 .stores = compare_stores,
                                 .context = execution_authority(trial->execution)};
    const char *difference = nullptr;
    struct executed executed;

    if (trial->traces)
        print_events(&result);
    execution_apply(trial->execution, &header, block->bundles, block->n_bundles, &executed);
    if (trial->traces)
        print_results(&executed);
    result.outcomes = executed.outcomes;
    result.revisions = executed.revisions;
    draw.model = model_apply(trial_model(trial), &result, &difference);
    EXPECT_SAME(difference);
    trial->models[++trial->height] = draw.model;
    if (block->n_bundles > 0)
        EXPECT_SAME(compare_forecast(trial, block, forecast));
    EXPECT_SAME(trial_ask(trial, trial->execution, draw));
    if (trial->restored != nullptr)
        EXPECT_SAME(follow_with_restored(trial, &result, &executed, draw));
    return draw.seed % 61 == 0 ? restore(trial) : nullptr;
}
