/* Clients ask for approvals, and three approvers vote, change their minds and their keys, and lose
 * their votes. Two of them may be a group. */
#include "common/platform/keys/keygen.h"
#include "common/pure/governance/rules.h"
#include "common/pure/schema/policy_capability.h"
#include "tests/whole/workloads/worker.h"

constexpr unsigned N_APPROVERS = 3;
#define TOO_LATE "STEP_WRONG_STATE VOTE_TOO_LATE REVISION_MISMATCH"
/* Rules 3 reject a retraction, and an approver without a capability is no actor. */
#define NOT_COUNTED                                                                                \
    TOO_LATE " VOTE_REPEATED VOTE_NO_YES VOTE_REVOKED REJECTED DENIED UNKNOWN_ACTOR NO_RIGHT"      \
             " KEY_ROTATED_AWAY"

/* Each worker has a policy of its own. */
struct policy {
    struct phrase name, prefix;
    struct key keys[N_APPROVERS];
    uint32_t need;
    bool has_groups;
    bool is_registered;
};

static struct phrase path_of(const struct key *key)
{
    return phrase("/%.32s.pem", hex_of(key, sizeof(*key)).text);
}

static struct key make_key(void)
{
    const struct phrase path = phrase("/%s.pem", unique_name().text);
    struct key key;

    MUST(key_new(path.text, nullptr, &key, nullptr) == APM_OK);
    MUST(rename(path.text, path_of(&key).text) == 0);
    return key;
}

static struct key current_key(const struct policy *policy, uint32_t i)
{
    const struct model_version *type =
        model_type(history_model(), KERNEL, span_of_text(policy->prefix.text));

    return type != nullptr ? type->holders[i] : policy->keys[i];
}

static struct policy *policy_of(struct worker *worker)
{
    struct policy *policy = worker->memory;

    if (policy != nullptr)
        return policy;
    worker->memory = policy = calloc(1, sizeof(*policy));
    policy->name = phrase("pay-%s", unique_name().text);
    policy->prefix = phrase("%s/", policy->name.text);
    policy->need = one_in(2) ? 2 : draw(1, N_APPROVERS);
    policy->has_groups = run.rules >= RULES_APPROVER_GROUPS && policy->need <= 2 && one_in(2);
    for (uint32_t i = 0; i < N_APPROVERS; i++)
        policy->keys[i] = make_key();
    return policy;
}

/* Grants the approver's capability, or revokes it. */
static void seat(struct worker *worker, const struct policy *policy, uint32_t i, bool is_seated)
{
    const struct policy_capability_id id = policy_capability_id(
        POLICY_APPROVER_ROLE, &policy->keys[i], span_of_text(policy->prefix.text));
    const struct key key = current_key(policy, i);

    if (is_seated == (model_actor(history_model(), &key) != nullptr))
        return;
    if (is_seated)
        (void)worker_apply(
            worker, "CapabilityGranted",
            phrase("'capability_id':'%s','subject':'%s','resource_prefix':'%s','rights':['%s']",
                   id.text, hex_of(&key, sizeof(struct key)).text, policy->prefix.text,
                   POLICY_APPROVER_RIGHT)
                .text,
            "CAPABILITY_EXISTS KEY_ROTATED_AWAY" NO_ROOM);
    else
        (void)worker_apply(worker, "CapabilityRevoked",
                           phrase("'capability_id':'%s'", id.text).text,
                           "CAPABILITY_REVOKED CAPABILITY_NOT_FOUND");
}

/* Returns the answer, which has been compared with the model. nullptr: there is none. */
static json_t *do_task(struct worker *worker, struct apm2_session *session,
                       struct apm2_approval_task task, const char *refusals)
{
    static const char *const verbs[] = {"get", "list",     "request", "approve", "deny",
                                        "use", "withdraw", "retract", "cancel",  "policies"};
    const uint64_t height = history.height;
    struct view view;

    task.timeout_ms = draw_timeout_ms();
    if (!worker_await(worker, phrase("approval-%s", verbs[task.verb]).text,
                      apm2_call_approval(session, &task, worker_next_call(worker), &worker->detail),
                      refusals))
        return nullptr;
    json_t *answer = json_loads(apm2_call_json(worker->call), 0, nullptr);
    if (task.verb == APM2_APPROVAL_LIST) {
        view = view_of_answer(
            (struct selection){OF_APPROVAL, KERNEL, policy_of(worker)->prefix.text, true}, answer);
    } else {
        view = view_new((struct selection){
            OF_APPROVAL, KERNEL, task.id != nullptr ? task.id : text_at(answer, "id"), false});
        view_add(&view, text_at(answer, "id"), json_incref(answer));
    }
    check_view(&view, height, history.height);
    return answer;
}

static void vote(struct worker *worker, struct apm2_approval_task task, uint32_t approver)
{
    static const enum apm2_approval_verb others[] = {APM2_APPROVAL_DENY, APM2_APPROVAL_RETRACT,
                                                     APM2_APPROVAL_CANCEL};
    const struct key key = current_key(policy_of(worker), approver);
    struct apm2_session *session = worker_open_session(path_of(&key).text);

    task.verb = one_in(4) ? DRAW_FROM(others) : APM2_APPROVAL_APPROVE;
    json_decref(do_task(worker, session, task, NOT_COUNTED));
    apm2_call_close(&worker->call);
    apm2_session_close(&session);
}

static void rotate(struct worker *worker, uint32_t approver)
{
    const struct key old = current_key(policy_of(worker), approver), next = make_key();
    struct apm2_session *own = worker->session;

    worker->session = worker_open_session(path_of(&old).text);
    (void)worker_apply(worker, "KeyRotated", rotation_fields(&old, &next).text,
                       "DENIED REJECTED UNKNOWN_ACTOR KEY_ROTATED_AWAY");
    if (worker_got(worker, "REJECTED") && !has_prefix(worker->detail.text, "UNKNOWN_ACTOR: ") &&
        !has_prefix(worker->detail.text, "KEY_ROTATED_AWAY: "))
        violation("true answers", "a rotation is refused with %s", worker->detail.text);
    apm2_session_close(&worker->session);
    worker->session = own;
}

/* Now and then so often that some of its keys are forgotten. */
static void rotate_and_vote(struct worker *worker, struct apm2_approval_task task)
{
    const uint32_t approver = draw(0, N_APPROVERS - 1);

    for (uint32_t n = one_in(8) ? 9 : 1; n > 0 && !worker->has_failed; n--)
        rotate(worker, approver);
    vote(worker, task, approver);
}

static bool is_in_state(const char *id, const char *state)
{
    const struct model *model = history_model();

    return span_eq(model_request(model, model_object(model, KERNEL, span_of_text(id))).state,
                   span_of_text(state));
}

static void use(struct worker *worker, struct apm2_approval_task task)
{
    const bool was_used = is_in_state(task.id, "used"),
               was_approved = is_in_state(task.id, "approved");

    task.verb = APM2_APPROVAL_USE;
    json_t *answer = do_task(worker, worker->session, task, TOO_LATE);
    if (answer != nullptr && (was_used || !is_in_state(task.id, "used")))
        violation("at most once", "%s is used without an approval", task.id);
    if (answer == nullptr && !worker->has_failed && was_approved &&
        is_in_state(task.id, "approved"))
        violation("true answers", "%s is approved, but cannot be used", task.id);
    json_decref(answer);
}

/* Pruning rarely overtakes a single search of the history. */
static void list_the_past_often(struct worker *worker)
{
    const struct apm2_approval_task list = {APM2_APPROVAL_LIST,
                                            .policy = policy_of(worker)->name.text,
                                            .includes_ended = true, .includes_history = true};

    for (uint32_t n = draw(1, 40); n > 0 && !worker->has_failed && run.phase != PHASE_CALM; n--)
        json_decref(do_task(worker, worker->session, list, ""));
}

static void decide_and_use(struct worker *worker, const json_t *request)
{
    const struct policy *policy = policy_of(worker);
    const struct apm2_approval_task task = {APM2_APPROVAL_GET, .id = text_at(request, "id"),
                                            .digest = text_at(request, "digest")};
    const struct apm2_approval_task list = {APM2_APPROVAL_LIST, .policy = policy->name.text,
                                            .includes_ended = true, .includes_history = one_in(2)};

    for (uint32_t n = draw(1, N_APPROVERS + 1); n > 0 && !worker->has_failed; n--)
        vote(worker, task, n % N_APPROVERS);
    if (run.rules >= RULES_LASTING_SEATS && one_in(3))
        rotate_and_vote(worker, task);
    if (one_in(4))
        seat(worker, policy, draw(0, N_APPROVERS - 1), false);
    if (one_in(3))
        prove_object(worker, task.id);
    else
        json_decref(do_task(worker, worker->session, one_in(2) ? task : list, ""));
    for (uint32_t n = draw(0, 2); n > 0 && !worker->has_failed; n--)
        use(worker, task);
    if (run.lists_past_approvals)
        list_the_past_often(worker);
}

void step_approval(struct worker *worker)
{
    struct policy *policy = policy_of(worker);
    static const struct joint_name groups[N_APPROVERS] = {{"acme"}, {"bolt"}, {"bolt"}};
    const struct definition_options options = {policy->keys, N_APPROVERS, .need = policy->need,
                                               .groups = policy->has_groups ? groups : nullptr};
    const struct phrase payload = phrase("{'action':{'pay':'%s'}}", unique_name().text);
    const struct apm2_approval_task task = {.verb = APM2_APPROVAL_REQUEST,
                                            .policy = policy->name.text,
                                            .payload = payload.text,
                                            .ttl_ms = one_in(3) ? draw(1000, 3000) : 0};

    if (!policy->is_registered)
        policy->is_registered =
            register_type(worker, "adjudication", policy->prefix.text, &options);
    for (uint32_t i = 0; i < N_APPROVERS && !worker->has_failed; i++)
        seat(worker, policy, i, true);
    json_t *request =
        policy->is_registered ? do_task(worker, worker->session, task, NO_ROOM) : nullptr;
    if (request != nullptr)
        decide_and_use(worker, request);
    json_decref(request);
}
