/* Clients read leases, records and other tables. */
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
        return nullptr;
    return json_loads(apm2_call_json(worker->call), 0, nullptr);
}

static json_t *read_from_all(struct worker *worker, const char *args)
{
    const struct apm2_question question = {"leases", args, draw_timeout_ms()};
    json_t *rows = nullptr;

    if (!worker_await(worker, phrase("confirm %s", args).text,
                      apm2_call_confirm(worker->session, &question, worker_next_call(worker),
                                        &worker->detail),
                      ""))
        return nullptr;
    rows = json_array();
    for (bool is_last = false; !is_last;) {
        char *text = apm2_call_next_page(worker->call, &is_last);
        json_t *page = json_loads(text, 0, nullptr);
        MUST(json_array_extend(rows, json_object_get(page, "leases")) == 0);
        json_decref(page);
        free(text);
    }
    return json_pack("{s:o}", "leases", rows);
}

/* A confirmed list names the block that it shows. */
static void check_answer(struct selection of, json_t *answer, uint64_t first_height)
{
    if (answer == nullptr)
        return;
    struct view view = view_of_answer(of, answer);
    if (json_object_get(answer, "next_seq") != nullptr && of.is_prefix)
        check_view(&view, most(first_height, number_at(answer, "height")),
                   number_at(answer, "height"));
    else
        check_view(&view, first_height, history.height);
    json_decref(answer);
}

void step_read_leases(struct worker *worker)
{
    worker_draw_space(worker);
    const bool is_list = one_in(3), is_window = one_in(6);
    const struct phrase name = is_list ? phrase("%s", "") : draw_known_name(worker, OF_LEASE);
    const struct phrase args =
        is_list ? phrase("{}")
                : phrase("{'resource':'%s','queue':%s}", name.text, one_in(4) ? "true" : "false");
    const uint64_t height = history.height;
    json_t *answer = is_window   ? read_window(worker, name.text)
                     : one_in(4) ? read_from_all(worker, args.text)
                                 : worker_ask(worker, "leases", args.text, "");

    check_answer((struct selection){OF_LEASE, worker->space, name.text, is_list || is_window},
                 answer, height);
}

/* The question "event_get" has to find the record. For a wait, NOT_FOUND is its time-out. */
static void read_record(struct worker *worker, uint64_t seq)
{
    const struct phrase args = phrase("{'seq':%" PRIu64 "}", seq);
    const struct apm2_question question = {"event_get", args.text, draw_timeout_ms()};
    const struct apm2_place place = {.seq = seq, .wait_ms = question.timeout_ms};
    const bool waits = one_in(2);
    char *json = nullptr;
    const bool is_ok = waits ? apm2_session_record(worker->session, &place, &json, &worker->detail)
                             : apm2_session_ask(worker->session, &question, &json, &worker->detail);

    if (worker_note(worker, phrase("record %" PRIu64, seq).text, is_ok,
                    waits ? "PRUNED NOT_FOUND" : "PRUNED"))
        check_record(worker->space, seq, json);
    else if (worker_got(worker, "PRUNED"))
        check_pruned(worker->space, seq);
    else
        worker->has_failed = true;
    free(json);
}

void step_read_ledger(struct worker *worker)
{
    static const enum subject subjects[] = {OF_CAPABILITY, OF_CAPABILITY, OF_ACTOR, OF_PARAMETERS,
                                            OF_NAMESPACE};
    const enum subject subject = DRAW_FROM(subjects);
    const uint64_t height = history.height;

    worker_draw_space(worker);
    check_answer(
        (struct selection){subject, worker->space, "", true},
        worker_ask(worker, subject_name(subject), "{}", subject == OF_NAMESPACE ? "DENIED" : ""),
        height);
    if (history.of[worker->space].n_records > 0)
        read_record(worker, draw_seq(worker));
}
