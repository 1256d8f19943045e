/*
 * A member of a joint namespace employs a worker, while rival members see each of its requests
 * first and get their own events in ahead of it. The model's invariant checks every event
 * (tests/oracle/model/interference.c), and no request may fail in a way that only a rival explains.
 */
#include <sodium.h>

#include "common/platform/keys/consent.h"
#include "common/platform/keys/keygen.h"
#include "common/pure/event/login.h"
#include "common/pure/governance/rules.h"
#include "tests/oracle/draw/draw.h"
#include "tests/whole/etcd/gateways.h"
#include "tests/whole/workloads/lab.h"
#include "tests/whole/workloads/worker.h"

#define MEMBER "dyn"
#define SHARED_PREFIX "a"
constexpr unsigned RANDOM_BUNDLES_MAX = 6;
/* T0's random acts may end the member's capability or its lease at any moment. */
#define ENDED_BY_T0                                                                                \
    "DENIED REJECTED NO_RIGHT UNKNOWN_ACTOR CAPABILITY_NOT_FOUND CAPABILITY_REVOKED "              \
    "CAPABILITY_NOT_SUBSET CAPABILITY_EXPIRED LEASE_LOST LEASE_TTL_TOO_LONG" NO_ROOM

static union event_payload grant_of(struct span id, const struct key *subject, const char *prefix)
{
    return (union event_payload){
        .CapabilityGranted = {
            id, *subject, {1, {span_of_text("*/*")}}, .resource_prefix = span_of_text(prefix)}};
}

bool join_consortium(const struct key *key, const char *prefix)
{
    const struct model_need need = {*key, run.joint_space, span_of_text("*/*"),
                                    span_of_text(prefix)};

    if (!model_may(history_model(), need)) {
        const union event_payload grant = grant_of(
            text_of("@%s:%s", company_of_any_key(key).data, unique_name().text), key, prefix);
        lab_send_one(run.joint_space, &joint_root_key, EVENT_CapabilityGranted, &grant);
    }
    return model_may(history_model(), need);
}

/* ---- the rivals ---- */

static struct key draw_rival(void)
{
    const struct key first = lab_owner(draw(0, LAB_OWNERS - 1));

    return model_newest_key(history_model(), &first);
}

/* `rotating` is the key that is about to be replaced by `seen`, or nullptr. */
static void get_ahead(const struct key *seen, const struct key *rotating)
{
    const struct key rival = draw_rival();
    const uint32_t space = one_in(2) ? LAB : run.joint_space;
    const bool repeats_possession = rotating != nullptr && one_in(2);
    const union event_payload gift = grant_of(text_of("%s", unique_name().text),
                                              repeats_possession ? rotating : seen, SHARED_PREFIX);
    struct apm2_bundle *bundles[RANDOM_BUNDLES_MAX];
    uint32_t n = 0;

    /* After the faults, a distant client has no time for so many more round trips. */
    if (run.phase != PHASE_TROUBLE && run.far_us > 0)
        return;
    lab_send_one(space, &rival, EVENT_CapabilityGranted, &gift);
    if (repeats_possession)
        lab_send_one(space, &rival, EVENT_KeyRotated,
                     &(union event_payload){.KeyRotated = {*seen, {{1}}, *rotating}});
    for (uint32_t i = draw(1, RANDOM_BUNDLES_MAX); i > 0; i--) {
        bundles[n] = lab_draw_bundle(space, seen);
        n += bundles[n] != nullptr;
    }
    lab_send(space, bundles, n);
}

/* The rival has seen the key's consent to the member, and presents it as one to its own company. */
static void misuse_consent(const struct key *seen)
{
    const struct key rival = draw_rival();
    const union event_payload enrolment = {
        .KeyEnrolled = {text_of("@%s/%s", company_of_key(&rival).data, unique_name().text),
                        *seen,
                        {1, {span_of_text("*/*")}},
                        .resource_prefix = span_of_text(SHARED_PREFIX),
                        .member = span_of_text(MEMBER),
                        .consent = {{1}}}};
    const struct model_need need = {rival, run.joint_space, span_of_text("*/*"),
                                    span_of_text(SHARED_PREFIX)};

    situation("a rival with all rights misuses a consent", model_may(history_model(), need));
    lab_send_one(run.joint_space, &rival, EVENT_KeyEnrolled, &enrolment);
}

/* ---- the member ---- */

struct employee {
    struct phrase id, path, resource;
    struct key key;
    bool is_login;
};

static void make_key(struct employee *employee)
{
    employee->path = phrase("/%s.pem", unique_name().text);
    MUST(key_new(employee->path.text, nullptr, &employee->key, nullptr) == APM_OK);
}

static bool enrol(struct worker *worker, const struct employee *employee)
{
    struct sign_pair pair;

    MUST(keyfile_read_sign(employee->path.text, &pair, nullptr) == APM_OK);
    const struct consent consent =
        consent_sign(&pair, &run.genesis->chain, JOINT_NAME, &(struct joint_name){MEMBER});
    if (run.phase == PHASE_TROUBLE && one_in(2))
        misuse_consent(&employee->key);
    get_ahead(&employee->key, nullptr);
    return worker_apply(
        worker, "KeyEnrolled",
        phrase(
            "'capability_id':'%s','subject':'%s','rights':['*/*'],'resource_prefix':'" SHARED_PREFIX
            "','member':'" MEMBER "','consent':'%s'",
            employee->id.text, hex_of(&employee->key, sizeof(struct key)).text,
            hex_of(&consent.signature, sizeof(struct sig)).text)
            .text,
        ENDED_BY_T0);
}

/* The member vouches for a job, as its gateway would. */
static bool log_in(struct worker *worker, struct employee *job)
{
    const struct login_consent consent = {
        {run.genesis->chain, span_of_text(JOINT_NAME), span_of_text(MEMBER)},
        worker->user->key,
        span_of_text("job")};
    struct span parent = span_of_text("none");
    uint8_t statement[LOGIN_CONSENT_BYTES];
    struct sign_pair pair;
    struct sig signature;

    EACH (held, history_model()->capabilities)
        if (held->space == run.joint_space && held->state == ROW_LIVE &&
            key_eq(&held->subject, &consent.voucher))
            parent = held->id;
    MUST(keyfile_read_sign(job->path.text, &pair, nullptr) == APM_OK);
    login_consent_statement(&consent, statement);
    MUST(crypto_sign_detached(signature.b, nullptr, statement, sizeof(statement), pair.secret) ==
         0);
    job->id = phrase("%s", login_id_of(&job->key).text);
    const struct phrase fields = phrase(
        "'capability_id':'%s','subject':'%s','rights':['*/*'],'from':'%.*s','ttl_ms':3600000,"
        "'login':'6a6f62','member':'" MEMBER "','consent':'%s'",
        job->id.text, hex_of(&job->key, sizeof(struct key)).text, SPAN_ARGS(parent),
        hex_of(&signature, sizeof(signature)).text);
    get_ahead(&job->key, nullptr);
    if (!worker_apply(worker, "KeyEnrolled", fields.text, "CAPABILITY_NOT_OWNER " ENDED_BY_T0))
        return false;
    trace_count("checked", "logins among rivals");
    return true;
}

static bool apply_as(struct worker *worker, const struct employee *employee, const char *type,
                     struct phrase fields, const char *refusals)
{
    struct apm2_session *own = worker->session;

    worker->session = worker_open_session(employee->path.text);
    MUST(apm2_session_set_namespace(worker->session, JOINT_NAME, nullptr));
    const bool is_applied = worker_apply(worker, type, fields.text, refusals);
    apm2_session_close(&worker->session);
    worker->session = own;
    return is_applied;
}

/* A key that has lost its capability may get KEY_IN_USE. The invariant forbids it for others. */
static void rotate(struct worker *worker, struct employee *employee)
{
    struct employee next = *employee;

    make_key(&next);
    get_ahead(&next.key, &employee->key);
    if (apply_as(worker, employee, "KeyRotated", rotation_fields(&employee->key, &next.key),
                 employee->is_login ? "KEY_NOT_OWNER KEY_IN_USE KEY_ROTATED_AWAY " ENDED_BY_T0
                                    : "KEY_IN_USE KEY_ROTATED_AWAY " ENDED_BY_T0))
        *employee = next;
}

/* The employee has just taken a lease, which it must be able to use afterwards. */
static void amend(struct worker *worker, const struct employee *employee)
{
    if (history_model()->rules >= RULES_AMENDMENTS && !employee->is_login &&
        worker_apply(
            worker, "CapabilityAmended",
            phrase("'capability_id':'%s','leases_max':9,'rights':['lease/*','object/*','key/*'],"
                   "'descendants_max':8",
                   employee->id.text)
                .text,
            "CAPABILITY_NOT_OWNER CAPABILITY_NOT_SUBSET " ENDED_BY_T0))
        trace_count("checked", "amendments among rivals");
}

static void work(struct worker *worker, struct employee *employee)
{
    const char *name = employee->resource.text;

    if (!apply_as(worker, employee, "LeaseIssued",
                  phrase("'resource':'%s','holder':'" MEMBER "','ttl_ms':60000", name),
                  "LEASE_CONFLICT " ENDED_BY_T0))
        return;
    amend(worker, employee);
    /* The shared name may be typed, or bound to a rival's lease. */
    (void)apply_as(
        worker, employee, "ObjectsChanged",
        phrase("'changes':[{'name':'a/%u','value':'00','lease':'%s'}]", draw(1, 2), name),
        "LEASE_NOT_HOLDER OBJECT_TYPED " ENDED_BY_T0);
    get_ahead(&employee->key, nullptr);
    if (one_in(2))
        rotate(worker, employee);
}

void step_member(struct worker *worker)
{
    struct employee employee = {.id = phrase("@" MEMBER "/%s", unique_name().text)};
    const struct key rival = draw_rival();

    employee.resource = phrase(SHARED_PREFIX "/%s", unique_name().text);
    if (!join_consortium(&worker->user->key, SHARED_PREFIX) ||
        !join_consortium(&rival, SHARED_PREFIX))
        return;
    MUST(apm2_session_set_namespace(worker->session, JOINT_NAME, nullptr));
    if (one_in(2))
        pry(worker, &rival);
    make_key(&employee);
    employee.is_login = one_in(4);
    if (!(employee.is_login ? log_in(worker, &employee) : enrol(worker, &employee)))
        return;
    work(worker, &employee);
    if (!worker_apply(worker, "CapabilityRevoked",
                      phrase("'capability_id':'%s','release_leases':1", employee.id.text).text,
                      "CAPABILITY_NOT_OWNER " ENDED_BY_T0))
        return;
    const struct model_lease *lease =
        model_lease(history_model(), run.joint_space, span_of_text(employee.resource.text));
    trace_count("checked", "dismissals among rivals");
    if (lease != nullptr && !key_is_numbered(&lease->issuer))
        violation("no interference", "its employer cannot end the lease on %s",
                  employee.resource.text);
}
