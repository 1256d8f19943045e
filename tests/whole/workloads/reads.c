/* Clients read leases, records and other tables, and fetch proofs. */
#include "common/pure/governance/rules.h"
#include "tests/whole/checkers/nodes.h"
#include "tests/whole/workloads/worker.h"

static json_t *read_window(struct worker *worker, const char *prefix)
{
    const struct apm2_window window = {
        .verb = "leases", .prefix = prefix, .limit = 1000, .timeout_ms = draw_timeout_ms()};

    if (!worker_await(
            worker, "window",
            apm2_call_window(worker->session, &window, worker_next_call(worker), &worker->detail),
            ""))
        return NULL;
    return json_loads(apm2_call_json(worker->call), 0, NULL);
}

static json_t *read_from_all(struct worker *worker, const char *args)
{
    const struct apm2_question question = {"leases", args, draw_timeout_ms()};
    json_t *rows = NULL;

    if (!worker_await(worker, phrase("confirm %s", args).text,
                      apm2_call_confirm(worker->session, &question, worker_next_call(worker),
                                        &worker->detail),
                      ""))
        return NULL;
    rows = json_array();
    for (bool is_last = false; !is_last;) {
        char *text = apm2_call_next_page(worker->call, &is_last);
        json_t *page = json_loads(text, 0, NULL);
        MUST(json_array_extend(rows, json_object_get(page, "leases")) == 0);
        json_decref(page);
        free(text);
    }
    return json_pack("{s:o}", "leases", rows);
}

void step_read_leases(struct worker *worker)
{
    const bool is_list = one_in(3);
    const struct phrase name = is_list ? phrase("%s", "") : draw_resource();
    const struct phrase args =
        is_list ? phrase("{}")
                : phrase("{'resource':'%s','queue':%s}", name.text, one_in(4) ? "true" : "false");
    const uint64_t height = history.height;
    json_t *answer = one_in(6)   ? read_window(worker, name.text)
                     : one_in(4) ? read_from_all(worker, args.text)
                                 : worker_ask(worker, "leases", args.text, "");

    if (answer == NULL)
        return;
    struct view view = view_of_leases(name.text, answer);
    check_view(&view, height, history.height);
    json_decref(answer);
}

/* Recent records are more likely. The ledger must have one. */
static uint64_t draw_seq(void)
{
    return history.n_records - draw_scale(1, (uint32_t)history.n_records);
}

/* The question "event_get" has to find the record. For a wait, NOT_FOUND is its time-out. */
static void read_record(struct worker *worker, uint64_t seq)
{
    const struct phrase args = phrase("{'seq':%" PRIu64 "}", seq);
    const struct apm2_question question = {"event_get", args.text, draw_timeout_ms()};
    const struct apm2_place place = {.seq = seq, .wait_ms = question.timeout_ms};
    const bool waits = one_in(2);
    char *json = NULL;
    const bool is_ok = waits ? apm2_session_record(worker->session, &place, &json, &worker->detail)
                             : apm2_session_ask(worker->session, &question, &json, &worker->detail);

    if (worker_note(worker, phrase("record %" PRIu64, seq).text, is_ok,
                    waits ? "PRUNED NOT_FOUND" : "PRUNED"))
        check_record(seq, json);
    else if (worker_got(worker, "PRUNED"))
        check_pruned(seq);
    else
        worker->has_failed = true;
    free(json);
}

void step_read_ledger(struct worker *worker)
{
    static const char *const tables[] = {"capabilities", "actors", "parameters", "namespaces"};
    const char *table = DRAW_FROM(tables);
    json_t *answer =
        worker_ask(worker, table, "{}", strcmp(table, "namespaces") == 0 ? "DENIED" : "");

    if (answer != NULL && json_array_size(json_object_get(answer, table)) +
                                  json_object_size(json_object_get(answer, table)) ==
                              0)
        violation("true answers", "there are no %s", table);
    json_decref(answer);
    if (history.n_records > 0)
        read_record(worker, draw_seq());
}

/* ---- proofs ---- */

/* With genesis alone. Returns what is proven. */
static json_t *verify(const char *text)
{
    static struct apm2_cluster *cluster;
    const struct apm2_proof_check check = {
        .size = sizeof(check), .text = text, .text_size = strlen(text)};
    struct apm2_error_detail detail;
    char *report = NULL;

    MUST(cluster != NULL || apm2_cluster_open(GENESIS_PATH, &cluster, NULL));
    if (!apm2_proof_verify(cluster, &check, &report, &detail))
        violation("true answers", "a proof is invalid: %s", detail.text);
    trace("proven: %s", report);
    json_t *json = json_loads(report, 0, NULL);
    free(report);
    return json;
}

static void check_proven_state(enum subject subject, const char *name, const json_t *claim,
                               uint64_t height)
{
    const json_t *number = json_object_get(claim, subject == OF_LEASE ? "token" : "revision");
    const uint64_t seq = (uint64_t)json_integer_value(number) - (subject == OF_OBJECT);
    struct view view = view_new(subject, name);
    const char *text = text_at(claim, "holder");

    for (uint64_t i = 0; i < history.n_changes && subject == OF_OBJECT; i++)
        if (history.changes[i].seq == seq && history.changes[i].kind == APM2_ITEM_PUT)
            text = history.changes[i].text;
    if (json_is_integer(number) && seq != UINT64_MAX)
        view_add(&view, name, seq, text);
    check_view(&view, height, history.height);
}

void step_prove(struct worker *worker)
{
    struct apm2_proof_options options = {.size = sizeof(options), .timeout_ms = draw_timeout_ms()};
    const struct phrase resource = draw_resource(), object = draw_object();
    const uint64_t height = history.height, seq = history.n_records > 0 ? draw_seq() : 0;
    const struct past_record *record = &history.records[seq];
    const struct phrase bundle = hex_of(&record->bundle, sizeof(struct hash));
    char *text = NULL;

    if (history.n_records == 0 || one_in(3))
        options.resource = resource.text;
    else if (run.rules >= RULES_OBJECTS && one_in(3))
        options.object = object.text;
    else if (record->code == 0 && !hash_is_zero(&record->bundle) && one_in(2))
        options.bundle = bundle.text;
    else
        options.seq = seq;
    const char *name = options.resource != NULL ? options.resource : options.object;
    options.with_content = name == NULL && one_in(2);
    if (!worker_note(worker, phrase("prove %s %" PRIu64, name != NULL ? name : "record", seq).text,
                     apm2_session_proof(worker->session, &options, &text, &worker->detail),
                     name == NULL ? "PRUNED NOT_FOUND" : "")) {
        if (!worker->has_failed)
            check_pruned(seq);
        return;
    }
    json_t *report = verify(text);
    const json_t *claim = json_object_get(report, options.resource != NULL ? "lease"
                                                  : options.object != NULL ? "object"
                                                  : options.bundle != NULL ? "bundle"
                                                                           : "record");
    if (name != NULL)
        check_proven_state(options.resource != NULL ? OF_LEASE : OF_OBJECT, name, claim, height);
    else if (number_at(claim, "height") != record->height)
        violation("true answers", "the proof of record %" PRIu64 " names another block", seq);
    json_decref(report);
    free(text);
}
