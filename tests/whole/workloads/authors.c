/* The keys that report: their capabilities, their rotations and their delegates. */
#include <inttypes.h>

#include "common/platform/keys/keygen.h"
#include "tests/whole/workloads/reports.h"

constexpr unsigned DEPTH_MAX = 2;
/* A node may lag, and an earlier change may have taken effect after its call had failed. */
#define OUTDATED                                                                                   \
    "DENIED REJECTED NO_RIGHT UNKNOWN_ACTOR CAPABILITY_NOT_FOUND KEY_NOT_OWNER "                   \
    "KEY_ROTATED_AWAY" NO_ROOM

static struct phrase path_of(const struct key *key)
{
    return phrase("/%s.pem", hex_of(key, 8).text);
}

static struct key new_key(void)
{
    const struct phrase path = phrase("/%s.pem", unique_name().text);
    struct key key;

    MUST(key_new(path.text, nullptr, &key, nullptr) == APM_OK &&
         rename(path.text, path_of(&key).text) == 0);
    return key;
}

bool author_follow(struct author *author)
{
    const struct model_capability *capability = model_capability(
        history_model(), model_space(history_model(), span_of_text(run.observing.space)),
        span_of_text(author->capability.text));

    if (capability != nullptr && capability->expires_ms != 0 &&
        capability->expires_ms < true_wall_ms())
        return false;
    if (capability != nullptr && !key_eq(&capability->subject, &author->key)) {
        author->key = capability->subject;
        apm2_session_close(&author->session);
        author->session = worker_open_session(path_of(&author->key).text);
        MUST(apm2_session_set_namespace(author->session, run.observing.space, nullptr));
    }
    return capability != nullptr;
}

static bool grant(struct worker *worker, struct author *author, const char *type,
                  const char *fields)
{
    const struct phrase name = unique_name();
    const struct key key = new_key();

    if (!worker_apply(worker, type,
                      phrase("'capability_id':'%s','subject':'%s','rights':['observe/"
                             "*','capability/delegate','key/rotate']%s",
                             name.text, hex_of(&key, sizeof(key)).text, fields)
                          .text,
                      OUTDATED))
        return false;
    author->capability = name;
    author->depth++;
    return true;
}

bool author_begin(struct worker *worker, struct author *author, const char *fields)
{
    MUST(apm2_session_set_namespace(worker->session, run.observing.space, nullptr));
    return grant(worker, author, "CapabilityGranted", fields) && author_follow(author);
}

static bool rotate(struct worker *worker, const struct author *author, bool is_imposed)
{
    const struct key next = new_key();
    const struct phrase old =
        phrase(",'old_key':'%s'", hex_of(&author->key, sizeof(author->key)).text);

    return worker_apply(
        worker, "KeyRotated",
        phrase("%s%s", rotation_fields(&author->key, &next).text, is_imposed ? old.text : "").text,
        OUTDATED);
}

bool author_change(struct worker *worker, struct author *author, enum author_change change)
{
    struct apm2_session *own = worker->session;

    if (change != AUTHOR_GETS_IMPOSED_KEY)
        worker->session = author->session;
    const bool is_done =
        change == AUTHOR_DELEGATES && author->depth <= DEPTH_MAX && !run.observing.has_hand_overs
            ? grant(worker, author, "CapabilityDelegated",
                    phrase(",'from':'%s'", author->capability.text).text)
            : rotate(worker, author, change == AUTHOR_GETS_IMPOSED_KEY);
    worker->session = own;
    return author_follow(author) && is_done;
}

/* ---- reports ---- */

static bool is_copy(const struct obs_item *item, const struct apm2_observation *sent)
{
    return (int)item->op == (int)sent->op &&
           span_eq(item->name.kind, span_of_text(sent->kind != nullptr ? sent->kind : "")) &&
           item->has_file == (sent->file != nullptr) &&
           (sent->op == APM2_OBSERVE_PUT || item->amount == sent->amount);
}

static void check_stored(const struct author *author, const struct apm2_report *report,
                         const json_t *answer)
{
    for (size_t index = 0; index < report->n_items; index++) {
        const struct past_id *past = past_id_of(report->items[index].id);
        uint64_t nodes = 0;
        for (uint32_t i = 0; past != nullptr && i < past->items.n; i++) {
            const struct obs_item *item = &past->items.at[i].is;
            if (item->stamp >> 16 == number_at(answer, "time_ms") && item->index == index &&
                key_eq(&item->key, &author->key) && is_copy(item, &report->items[index]))
                nodes |= UINT64_C(1) << item->carrier;
        }
        for (uint32_t i = 0; i < run.n_sites; i++)
            nodes |= (uint64_t)run.sites[i].has_lied << i;
        situation("a report is on no more nodes than its answer says",
                  (uint64_t)__builtin_popcountll(nodes) == number_at(answer, "nodes"));
        if ((uint64_t)__builtin_popcountll(nodes) <
            most(number_at(answer, "nodes"), report->copies))
            violation("true answers", "a write to %s is not on %" PRIu64 " nodes",
                      report->items[index].id, number_at(answer, "nodes"));
    }
}

bool author_report(struct worker *worker, const struct author *author, struct apm2_report report,
                   const char *refusals)
{
    const struct phrase what = phrase("report of %zu from %s by %s", report.n_items,
                                      report.items[0].id, hex_of(&author->key, 4).text);

    report.size = sizeof(report);
    report.timeout_ms = draw_timeout_ms();
    const bool has_started =
        apm2_call_report(author->session, &report, worker_next_call(worker), &worker->detail);
    this_job->wall_error_us = 0; /* the report has its stamp */
    const bool is_stored = worker_await(worker, what.text, has_started, refusals);
    if (is_stored) {
        json_t *answer = json_loads(apm2_call_json(worker->call), 0, nullptr);
        check_stored(author, &report, answer);
        json_decref(answer);
    }
    apm2_call_close(&worker->call);
    return is_stored;
}
