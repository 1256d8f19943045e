/* Clients fetch proofs, and verify them as an outsider does. */
#include "common/pure/governance/rules.h"
#include "tests/whole/checkers/nodes.h"
#include "tests/whole/workloads/worker.h"

json_t *verify_proof(const char *text)
{
    static struct apm2_cluster *cluster;
    const struct apm2_proof_check check = {
        .size = sizeof(check), .text = text, .text_size = strlen(text)};
    struct apm2_error_detail detail;
    char *report = nullptr;

    MUST(cluster != nullptr || apm2_cluster_open(GENESIS_PATH, &cluster, nullptr));
    if (!apm2_proof_verify(cluster, &check, &report, &detail))
        violation("true answers", "a proof is invalid: %s", detail.text);
    trace("proven: %.2000s", report);
    json_t *json = json_loads(report, 0, nullptr);
    free(report);
    return json;
}

/* Returns the verifier's report. nullptr: there is no proof. */
static json_t *fetch(struct worker *worker, struct apm2_proof_options options, const char *what,
                     const char *refusals)
{
    char *text = nullptr;

    options.size = sizeof(options);
    options.timeout_ms = draw_timeout_ms();
    if (!worker_note(worker, phrase("prove %s", what).text,
                     apm2_session_proof(worker->session, &options, &text, &worker->detail),
                     refusals))
        return nullptr;
    json_t *report = verify_proof(text);
    free(text);
    return report;
}

static void prove_lease(struct worker *worker, const char *name)
{
    const uint64_t height = history.height;
    const uint64_t flags = one_in(2) ? APM2_PROOF_PARTY : 0;
    json_t *report =
        fetch(worker, (struct apm2_proof_options){.resource = name, .flags = flags}, name, "");
    json_t *claim = json_object_get(report, "lease");

    if (report == nullptr)
        return;
    struct view view = view_new((struct selection){OF_LEASE, worker->space, name, false});
    view.members =
        flags != 0 ? "holder id token issued_ms issuer member" : "holder id token issued_ms";
    (void)json_object_set(claim, "id", json_object_get(claim, "lease_id"));
    if (strcmp(text_at(claim, "state"), "free") != 0)
        view_add(&view, text_at(claim, "resource"), json_incref(claim));
    check_view(&view, height, history.height);
    json_decref(report);
}

void prove_object(struct worker *worker, const char *name)
{
    const uint64_t height = history.height;
    json_t *report = fetch(worker, (struct apm2_proof_options){.object = name}, name, "");
    json_t *claim = json_object_get(report, "object");

    if (report == nullptr)
        return;
    struct view view = view_new((struct selection){OF_PROVEN_OBJECT, worker->space, name, false});
    (void)json_object_set(claim, "value",
                          json_object_get(json_object_get(report, "content"), "value"));
    if (number_at(claim, "revision") > 0)
        view_add(&view, text_at(claim, "name"), json_incref(claim));
    check_view(&view, height, history.height);
    json_decref(report);
}

/* The outcomes are told as in "2 APPLIED, 1 LEASE_CONFLICT". */
static bool is_true_of_bundle(uint32_t space, const struct hash *id, const json_t *claim)
{
    uint8_t codes[BUNDLE_EVENTS_MAX];
    uint32_t n;
    const struct past_record *first = history_bundle(space, id, codes, &n);
    struct phrase outcomes = {""};

    for (uint32_t i = 0, from = 0; i < n; i++) {
        if (i + 1 < n && codes[i + 1] == codes[i])
            continue;
        outcomes = phrase("%s%s%u %s", outcomes.text, from > 0 ? ", " : "", i + 1 - from,
                          outcome_name(codes[i]));
        from = i + 1;
    }
    return number_at(claim, "first_seq") == first->is->seq &&
           strcmp(text_at(claim, "outcomes"), outcomes.text) == 0;
}

static bool is_true_of_record(const struct model_record *record, const json_t *claim)
{
    return number_at(claim, "seq") == record->seq &&
           strcmp(text_at(claim, "outcome"), outcome_name((uint8_t)record->outcome)) == 0 &&
           (hash_is_zero(&record->bundle) ||
            strcmp(text_at(claim, "subject"), hex_of(&record->bundle, sizeof(struct hash)).text) ==
                0);
}

static void prove_record(struct worker *worker, uint64_t seq)
{
    const struct past_record *record = &history.of[worker->space].records[seq];
    const struct hash *id = &record->is->bundle;
    const struct phrase bundle = hex_of(id, sizeof(*id));
    const bool is_of_bundle =
        record->is->outcome == OUTCOME_APPLIED && !hash_is_zero(id) && one_in(2);
    const struct apm2_proof_options options = {.bundle = is_of_bundle ? bundle.text : nullptr,
                                               .seq = is_of_bundle ? 0 : seq,
                                               .with_content = one_in(2),
                                               .flags = APM2_PROOF_WHOLE_BUNDLE};
    json_t *report =
        fetch(worker, options, phrase("record %" PRIu64, seq).text, "PRUNED NOT_FOUND");
    const json_t *claim = json_object_get(report, is_of_bundle ? "bundle" : "record");

    if (report == nullptr && !worker->has_failed)
        check_pruned(worker->space, seq);
    if (report != nullptr && (number_at(claim, "height") != record->height ||
                              !(is_of_bundle ? is_true_of_bundle(worker->space, id, claim)
                                             : is_true_of_record(record->is, claim))))
        violation("true answers", "record %" PRIu64 " is not %s", seq,
                  json_dumps(claim, JSON_COMPACT));
    json_decref(report);
}

void step_prove(struct worker *worker)
{
    worker_draw_space(worker);
    if (history.of[worker->space].n_records == 0 || one_in(4))
        prove_lease(worker, draw_known_name(worker, OF_LEASE).text);
    else if (run.rules >= RULES_OBJECTS && one_in(2))
        prove_object(worker, draw_known_name(worker, OF_OBJECT).text);
    else
        prove_record(worker, draw_seq(worker));
}
