/* The changes of a run. Those of the rules, other parameters and namespaces are signed and
 * submitted here, as a client does it. The others are in operator/. */
#include <inttypes.h>

#include "common/platform/governance/proposal.h"
#include "common/platform/json/json_field.h"
#include "common/pure/event/joint.h"
#include "common/pure/governance/rules.h"
#include "tests/whole/checkers/history.h"
#include "tests/whole/faults/faults.h"
#include "tests/whole/operator/operator.h"
#include "tests/whole/workloads/reports.h"

constexpr unsigned DAY_MS = 86400000;

static struct worker admin = {.user = &run.admin};

/* New rules also need the validators' own approvals. */
static void ask_for_approval(struct proposal *proposal, const struct site *site)
{
    json_t *answer = site_ask(
        site, "approve",
        phrase("{'content':'%s'}", hex_of(&proposal->content, sizeof(struct hash)).text).text);
    struct approval approval;

    if (json_field_hex(answer, "key", sizeof(approval.key), approval.key.b) &&
        json_field_hex(answer, "signature", sizeof(approval.signature), approval.signature.b))
        MUST(approvals_add(&proposal->approvals, &approval));
    json_decref(answer);
}

static char *approved_event(enum event_type type, const char *space, const char *fields,
                            struct hash *ret_id)
{
    const struct phrase text = phrase("{'type':'%s','payload':{%s,'expires_at_ms':%" PRIu64 "}}",
                                      event_info(type)->name, fields, true_wall_ms() + DAY_MS);
    const struct electors electors = {.t0 = run_t0()};
    struct error_detail detail = {""};
    struct proposal *proposal = nullptr;

    if (proposal_new(json_loads(text.text, 0, nullptr), &run.genesis->chain, &electors, &proposal,
                     &detail) != APM_OK)
        violation("the simulator", "%s: %s", text.text, detail.text);
    for (uint32_t i = 0; i < T0_KEYS; i++)
        MUST(proposal_sign(proposal, &run.t0[i], true_wall_ms(), &detail) == APM_OK);
    for (uint32_t i = 0; i < run.n_sites && proposal_rules(proposal) > 0; i++)
        ask_for_approval(proposal, &run.sites[i]);
    json_t *event = json_pack("{s:s, s:s, s:o}", "type", event_info(type)->name, "namespace", space,
                              "payload", proposal_payload(proposal));
    char *json = json_dumps(event, JSON_COMPACT);
    json_decref(event);
    *ret_id = proposal->content;
    proposal_destroy(&proposal);
    return json;
}

static void enact(enum event_type type, const char *space, const char *fields)
{
    const uint64_t before = history.n_applied[type];

    for (uint32_t n_late = 0; history.n_applied[type] == before;
         n_late += run.phase != PHASE_TROUBLE) {
        if (n_late % 20 == 5)
            operator_reinstate_liars();
        char *json = approved_event(type, space, fields, &(struct hash){{0}});
        const bool is_applied = apm2_session_apply(admin.session, json, 10000, &admin.detail);
        free(json);
        trace("%s: %s", event_info(type)->name, is_applied ? "OK" : admin.detail.text);
        if (is_applied && history.n_applied[type] == before)
            violation("true answers", "%s is reported as applied", event_info(type)->name);
        if (!is_applied && strcmp(admin.detail.error, "STATE_FULL") == 0)
            break;
        job_sleep(SECOND);
    }
}

/* ---- parameters and namespaces ---- */

static void assign_text(const char *name, const char *value)
{
    enact(EVENT_ParameterChanged, NAMESPACE_KERNEL,
          phrase("'assignment':'%s=%s','number':%" PRIu64, name, value,
                 history.n_applied[EVENT_ParameterChanged] + 1)
              .text);
}

static void assign(const char *name, uint64_t value)
{
    assign_text(name, phrase("%" PRIu64, value).text);
}

/* As an operator does for an import from etcd. */
static void raise_room_and_revisions(void)
{
    job_sleep(draw(0, (uint32_t)run.trouble_until_us / 2));
    trace("CHANGE raised revisions");
    trace_count("change", "raised revisions");
    admin.session = worker_open_session(KEY_PATH);
    if (one_in(4))
        assign_text("room", "128MiB");
    assign("revisions", draw_scale(1, 100000));
    apm2_session_close(&admin.session);
}

static void raise_rules(void)
{
    if (run.rules == rules_known)
        return;
    const uint64_t rules = draw((uint32_t)run.rules + 1, (uint32_t)rules_known);

    assign("rules_version", rules);
    run.rules = rules;
}

/* The next change of a parameter has the same number, and has to stay possible. */
static void void_a_proposal(void)
{
    const struct phrase fields = phrase("'assignment':'reads_open=0','number':%" PRIu64,
                                        history.n_applied[EVENT_ParameterChanged] + 1);
    struct hash id;
    char *json = approved_event(EVENT_ParameterChanged, NAMESPACE_KERNEL, fields.text, &id);

    trace_count("change", "void a proposal");
    enact(EVENT_ProposalVoided, NAMESPACE_KERNEL,
          phrase("'proposal':'%s'", hex_of(&id, sizeof(id)).text).text);
    if (apm2_session_apply(admin.session, json, 10000, &admin.detail))
        violation("true answers", "a void proposal is reported as applied");
    trace("the void proposal: %s", admin.detail.text);
    free(json);
}

static void change_parameter(void)
{
    if (run.rules >= RULES_VOIDING)
        void_a_proposal();
    if (run.rules >= RULES_LIMITS && one_in(2))
        assign("leases_max", 2 * history_model()->parameters.limits[LIMIT_leases_max]);
    else
        assign("reads_open", run.rules < RULES_CLOSED_READS && !run.genesis->parameters.reads_open);
}

static void create_namespace(void)
{
    enact(
        EVENT_NamespaceCreated, "team",
        phrase("'name':'team','owner':'%s'", hex_of(&run.admin.key, sizeof(struct key)).text).text);
    if (run.rules >= event_rules(EVENT_NamespaceRootReplaced) &&
        history.n_applied[EVENT_NamespaceCreated] > 0)
        enact(EVENT_NamespaceRootReplaced, "team",
              phrase(
                  "'name':'team','capability_id':'root','number':1,'release_leases':1,'owner':'%s'",
                  hex_of(&run.users[0].key, sizeof(struct key)).text)
                  .text);
}

/* ---- the namespace of the observations ---- */

static const struct model_capability *observed_capability(const char *kind, const struct user *user)
{
    const uint32_t space = model_space(history_model(), span_of_text(run.observing.space));

    return model_capability(history_model(), space,
                            span_of_text(phrase("%s/%s", kind, user->host->name).text));
}

/* A user keeps a right that it never uses, which lets it read. */
static void replace_observed_root(const struct user *user, const struct key *owner)
{
    const char *space = run.observing.space, *name = user->host->name;
    const struct phrase grant =
        phrase("{'type':'CapabilityGranted','namespace':'%s','payload':{'capability_id':'read/"
               "%s','subject':'%s','rights':['work/open']}}",
               space, name, hex_of(&user->key, sizeof(user->key)).text);

    while (observed_capability("read", user) == nullptr)
        if (!apm2_session_apply(admin.session, grant.text, 10000, &admin.detail))
            job_sleep(SECOND);
    const struct model_capability *root = observed_capability("root", user);
    if (!key_eq(&root->subject, owner))
        enact(EVENT_NamespaceRootReplaced, space,
              phrase("'name':'%s','capability_id':'root/%s','number':%" PRIu64
                     ",'keep_delegations':1,'owner':'%s'",
                     space, name, history_model()->spaces.at[root->space].n_root_changes + 1,
                     hex_of(owner, sizeof(*owner)).text)
                  .text);
}

void governance_hand_over(bool to_t0)
{
    trace_count("change", to_t0 ? "hand observations over" : "hand observations back");
    admin.session = worker_open_session(KEY_PATH);
    for (uint32_t i = 0; i < run.n_users; i++)
        replace_observed_root(&run.users[i], &joint_root_key);
    replace_observed_root(&run.admin, to_t0 ? &joint_root_key : &run.admin.key);
    run.observing.is_joint = to_t0;
    apm2_session_close(&admin.session);
}

static const char recover_all[] = "recover with all validators";

static const struct change {
    const char *name;
    uint32_t one_in; /* of the runs; 0: it needs the feature `recoveries` */
    bool needs_all;  /* validators, so that lasting faults would prevent it */
    void (*make)(void);
} changes[] = {
    {"raise the rules", 1, true, raise_rules},
    {"change a parameter", 5, false, change_parameter},
    {"create a namespace", 5, false, create_namespace},
    {"rotate a validator's key", 5, true, operator_rotate_key},
    {"replace a disk", 8, true, operator_replace_disk},
    {CHANGE_ADD_VALIDATOR, 12, true, operator_add_validator},
    {CHANGE_REPLACE_VALIDATOR, 12, true, operator_replace_validator},
    {"replace the T0 keys", 6, false, operator_replace_t0},
    {recover_all, 0, true, operator_recover_all},
    {CHANGE_LOSE_VALIDATORS, 0, false, operator_lose_validators},
};
constexpr uint32_t N_RECOVERIES = 2; /* the last rows */

static const char hand_over[] = "hand observations over or back";

/* A liar may stop signing, and a recovery would then leave it out. */
static bool may_recover_all(void)
{
    return !run.has_liars && !run.has_lasting_faults;
}

/* They come last, because the survivors of a disaster may tolerate no faulty validator. */
static void draw_recoveries(uint32_t at_ms)
{
    const uint32_t until_ms = (uint32_t)run.script->until_ms - 1;
    const bool recovers_all = one_in(2) && may_recover_all();

    at_ms = draw(at_ms, until_ms);
    if (recovers_all)
        script_add(run.script, line_of(LINE_CHANGE, recover_all, "", at_ms));
    if (!recovers_all || one_in(2))
        script_add(run.script,
                   line_of(LINE_CHANGE, CHANGE_LOSE_VALIDATORS, "", draw(at_ms, until_ms)));
}

void governance_draw(void)
{
    const uint64_t until_ms = run.script->until_ms / (run.has_recoveries ? 2 : 1);
    const uint32_t n_drawn = N_ELEMENTS(changes) - N_RECOVERIES;
    uint64_t at_ms = 0;

    chance_use("changes");
    const size_t first = draw(0, n_drawn - 1);
    for (size_t n = 0; n < n_drawn; n++) {
        const struct change *change = &changes[(first + n) % n_drawn];
        if (!run_draws(change->name, change->one_in) ||
            (change->needs_all && run.has_lasting_faults))
            continue;
        at_ms += draw(0, (uint32_t)until_ms / 2);
        if (at_ms < until_ms)
            script_add(run.script, line_of(LINE_CHANGE, change->name, "", at_ms));
    }
    if (run.has_recoveries)
        draw_recoveries((uint32_t)least(at_ms, until_ms));
    while (run.observing.has_hand_overs && at_ms < until_ms && one_in(2)) {
        at_ms += draw(0, 12000);
        script_add(run.script, line_of(LINE_CHANGE, hand_over, "", at_ms));
    }
}

static void make_change(const struct line *line)
{
    const struct change *change = changes;

    chance_use("change %s", script_stream_of(run.script, line).text);
    trace("CHANGE %s", line->name);
    if (strcmp(line->name, hand_over) == 0) {
        run_require(run.observing.has_hand_overs, line, "joint observations");
        governance_hand_over(!run.observing.is_joint);
        return;
    }
    while (change < changes + N_ELEMENTS(changes) && strcmp(change->name, line->name) != 0)
        change++;
    run_require(change < changes + N_ELEMENTS(changes), line, "the name of a change");
    run_require(!change->needs_all || !run.has_lasting_faults, line, "faults that end");
    run_require(change->one_in > 0 || run.has_recoveries, line, "the feature `recoveries`");
    run_require(change->name != recover_all || may_recover_all(), line, "a run without liars");
    trace_count("change", line->name);
    admin.session = worker_open_session(KEY_PATH);
    change->make();
    apm2_session_close(&admin.session);
}

void *governance_main(void *unused)
{
    chance_use("first changes");
    if (run.raises_revisions)
        raise_room_and_revisions();
    if (run.observing.has_hand_overs) {
        job_sleep(draw(1, 3) * SECOND);
        governance_hand_over(true);
    }
    EACH_LINE (line, run.script) {
        if (line->kind != LINE_CHANGE || run.phase != PHASE_TROUBLE)
            continue;
        job_wait(nullptr, line->at_ms * MS);
        make_change(line);
    }
    return nullptr;
}
