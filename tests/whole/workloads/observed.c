/* A client lists, watches and proves the shared observations, and fetches their files. */
#include "tests/whole/checkers/audits.h"
#include "tests/whole/workloads/reports.h"

#define PATIENCE_US (150 * SECOND)

/* One watch lasts for the whole run. */
static struct {
    struct phrase cursor;
    json_t *values; /* by id and kind */
} watch;

static uint32_t count_faulty(void)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < run.n_sites; i++)
        n += run.sites[i].is_faulty;
    return n;
}

json_t *read_observed(struct worker *worker, struct apm2_session *session,
                      struct apm2_observe_query query, const char *refusals)
{
    static const char *const names[] = {"list", "get",  "watch", "conflicts",
                                        "late", "file", "proof"};
    char *text = nullptr;

    query.size = sizeof(query);
    query.space = run.observing.space;
    query.timeout_ms = draw_timeout_ms();
    if (!worker_note(worker,
                     phrase("observed-%s %s", names[query.what],
                            query.id != nullptr ? query.id : query.prefix)
                         .text,
                     apm2_observe_read(session, &query, &text, &worker->detail), refusals))
        return nullptr;
    json_t *answer =
        query.what == APM2_OBSERVE_PROOF ? verify_proof(text) : json_loads(text, 0, nullptr);
    const json_t *values = json_object_get(answer, "values");
    for (size_t i = 0; i < json_array_size(values); i++)
        if ((!run.has_liars || number_at(answer, "nodes") > count_faulty()) &&
            json_object_get(json_array_get(values, i), "removed") == nullptr)
            check_written(json_array_get(values, i));
    free(text);
    return answer;
}

static void continue_watch(struct worker *worker, uint64_t wait_ms)
{
    const struct apm2_observe_query query = {.what = APM2_OBSERVE_WATCH,
                                             .prefix = SHARED_PREFIX,
                                             .after = watch.values != nullptr ? watch.cursor.text
                                                                              : nullptr,
                                             .wait_ms = wait_ms};
    const struct site *watched = site_of(
        host_named(phrase("%.*s", (int)strcspn(watch.cursor.text, ":"), watch.cursor.text).text));
    json_t *answer = read_observed(worker, worker->session, query, "");
    const json_t *values = json_object_get(answer, "values");

    if (answer == nullptr)
        return;
    situation("a watch has to leave a removed validator",
              watched != nullptr && watched->is_removed &&
                  history.n_applied[EVENT_ValidatorRemoved] > 0 &&
                  json_is_true(json_object_get(answer, "reset")));
    if (json_is_true(json_object_get(answer, "reset"))) {
        json_decref(watch.values);
        watch.values = json_object();
    }
    for (size_t i = 0; i < json_array_size(values); i++) {
        json_t *value = json_array_get(values, i);
        const struct phrase name = phrase("%s %s", text_at(value, "id"), text_at(value, "kind"));
        situation("a watch gets a counter's change",
                  has_prefix(text_at(value, "kind"), "counter:") &&
                      !json_is_true(json_object_get(answer, "reset")));
        if (json_object_get(value, "removed") != nullptr)
            (void)json_object_del(watch.values, name.text);
        else
            (void)json_object_set(watch.values, name.text, value);
    }
    watch.cursor = phrase("%s", text_at(answer, "cursor"));
    json_decref(answer);
}

static void prove(struct worker *worker, const char *id)
{
    static const char *const kinds[] = {nullptr, "Last", "set:s", "counter:total", "counter:sum"};
    const char *kind = DRAW_FROM(kinds);
    const struct apm2_observe_query query = {.what = APM2_OBSERVE_PROOF, .id = id, .kind = kind};
    const bool is_whole = kind != nullptr && obs_rule_of(span_of_text(kind)) != OBS_LAST;
    json_t *report =
        read_observed(worker, worker->session, query,
                      phrase("NOT_FOUND%s%s%s", kind == nullptr ? " BAD_INPUT" : "",
                             run.phase != PHASE_CALM || run.rules < 5 ? " REJECTED" : "",
                             run.phase != PHASE_CALM ? " PRUNED" : "")
                          .text);

    if (report == nullptr)
        return;
    if (is_whole && !json_is_true(json_object_get(report, "complete")))
        violation("true answers", "the proof of %s of %s is not complete", kind, id);
    check_proven(number_at(json_object_get(report, "anchor"), "number"), id, kind,
                 json_object_get(report, "observations"));
    json_decref(report);
}

void step_read_observations(struct worker *worker)
{
    const enum apm2_observe_what what =
        (enum apm2_observe_what)draw(APM2_OBSERVE_LIST, APM2_OBSERVE_PROOF);
    const struct phrase id = draw_shared_id();

    if (what == APM2_OBSERVE_PROOF || run.phase == PHASE_CALM)
        prove(worker, id.text);
    else
        json_decref(read_observed(worker, worker->session,
                                  (struct apm2_observe_query){.what = what, .id = id.text},
                                  what == APM2_OBSERVE_FILE ? "NOT_FOUND" : ""));
    continue_watch(worker, 500);
}

/* ---- at the end ---- */

static json_t *list_watched(struct worker *worker)
{
    json_t *values = json_array();

    continue_watch(worker, 0);
    for (void *at = json_object_iter(watch.values); at != nullptr;
         at = json_object_iter_next(watch.values, at))
        (void)json_array_append(values, json_object_iter_value(at));
    return json_pack("{s:o, s:s#}", "values", values, "watched node", watch.cursor.text,
                     (int)strcspn(watch.cursor.text, ":"));
}

static json_t *list_confirmed(struct worker *worker)
{
    return read_observed(
        worker, worker->session,
        (struct apm2_observe_query){.prefix = SHARED_PREFIX, .copies = count_faulty() + 1}, "");
}

/* nullptr: the answer may be that of any node. */
static const struct site *named_site(const json_t *answer)
{
    const char *name = text_at(answer, "watched node");

    return name[0] != 0 ? site_of(host_named(name)) : nullptr;
}

/* An anchor or a late confirmation of a claim may come between the audit and the read. */
static void expect_model(struct worker *worker, const char *what, json_t *(*list)(struct worker *))
{
    const char *difference = nullptr;

    for (uint32_t n = 0; n < 4; n++) {
        audits_await_agreement(true_us + PATIENCE_US);
        json_t *answer = list(worker);
        difference = answer != nullptr
                         ? audits_compare(named_site(answer), json_object_get(answer, "values"))
                         : worker->detail.text;
        json_decref(answer);
        if (difference == nullptr)
            return;
        job_sleep(2 * SECOND);
    }
    violation("right values", "in a client's %s, %s", what, difference);
}

/* A watch is the word of one node. */
void check_last_reads(struct worker *worker)
{
    bool are_all_right = true;

    for (const struct site *site = run.sites; site < run.sites + run.n_sites; site++)
        are_all_right &= !site->has_lied && !site->has_stepped_clock;
    expect_model(worker, "list", list_confirmed);
    if (are_all_right)
        expect_model(worker, "watch", list_watched);
}
