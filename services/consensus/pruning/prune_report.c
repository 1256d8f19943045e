/* What operators ask of pruning, and what they are told about it. */
#include "common/platform/json/json_field.h"
#include "services/consensus/pruning/pruner.h"

#include <stdio.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/disk_room.h"
#include "common/pure/base/quantity.h"
#include "services/consensus/query/query.h"

/* Without progress for so long, pruning counts as stopped. A vacuum reports none. */
constexpr unsigned STILL_MS = 30000;
constexpr unsigned VACUUM_STILL_MS = 3600000;

#define RULES_TEXT "pruning needs version 3 of the rules, and this cluster follows an older one"
#define ROOM_COMMAND "make room on that disk (df -h), then: apm2 ledger prune"
#define RULES_COMMAND "apm2 governance set-parameter rules_version=3"

static const char *const limit_names[PRUNE_LIMITS] = {
    [PRUNE_BY_RETENTION] = "ledger_retention",
    [PRUNE_BY_MIN_BLOCKS] = "ledger_min_blocks",
    [PRUNE_BY_MIN_AGE] = "ledger_min_age",
    [PRUNE_BY_STATE] = "certified_state",
};

static const char *remedy_of(const struct pruner *pruner, const struct ledger_error *error)
{
    if (error->cause == LEDGER_CAUSE_ARCHIVE_FOLDER)
        return "mount, create or clear the folder of ledger_archive, then: apm2 ledger prune";
    if (error->cause == LEDGER_CAUSE_ARCHIVE_FILE)
        return "move that file out of the archive, then: apm2 ledger prune";
    if (error->err == APM_ERR_NO_SPACE ||
        (error->err == APM_ERR_DB_UNREACHABLE && store_is_full(pruner->store)))
        return ROOM_COMMAND;
    if (error->err == APM_ERR_BUSY)
        return "apm2 ledger prune";
    const bool is_damage = error->err == APM_ERR_CORRUPT || error->err == APM_ERR_DB_DAMAGED;
    return is_damage ? "apm2 ledger repair" : "apm2 doctor";
}

static const char *step_of(const struct pruner *pruner)
{
#define STEP_TEXT(name, text) text,
    static const char *const steps[] = {PRUNE_STEPS(STEP_TEXT)};
#undef STEP_TEXT

    /* GCC reads an atomic subscript with a plain load unless it is told otherwise. */
    if (pruner->job != nullptr)
        return steps[atomic_load(&pruner->job->progress.step)];
    return pruner->stage == PASS_COPYING ? "copying the state" : "waiting";
}

struct ledger_error pruner_stoppage(const struct pruner *pruner)
{
    const uint64_t now_ms = clock_mono_ms(), still_ms = now_ms - pruner->moved_ms;
    const bool is_vacuum = pruner->job != nullptr && pruner->job->progress.step >= PRUNE_VACUUMING;
    struct ledger_error why = pruner->trouble;

    if (why.err != APM_OK || pruner->keeps_all)
        return why;
    if (pruner->stage != PASS_NONE && still_ms >= (is_vacuum ? VACUUM_STILL_MS : STILL_MS))
        (void)ledger_fail(&why, APM_ERR_TIMED_OUT,
                          "it has been %s for %s without progress; a disk may hang, or another "
                          "session may hold a lock",
                          step_of(pruner), duration_roughly(still_ms).text);
    else if (pruner->busy_ms != 0 && now_ms >= pruner->busy_ms + STILL_MS)
        (void)ledger_fail(&why, APM_ERR_BUSY, "another process has kept the archive locked for %s",
                          duration_roughly(now_ms - pruner->busy_ms).text);
    else if (pruner->waits_for_state && states_are_stalled(pruner->states, now_ms))
        (void)ledger_fail(&why, APM_ERR_NOT_FOUND, "no newer state gets a certificate");
    return why;
}

static json_t *range_json(uint64_t first, uint64_t last)
{
    if (last == 0)
        return json_null();
    return json_pack("{s:o, s:I}", "first",
                     first > 0 ? json_integer((json_int_t)first) : json_null(), "last",
                     (json_int_t)last);
}

json_t *pruner_json(const struct pruner *pruner)
{
    const struct conf *conf = pruner->env->conf;
    const uint64_t keepers = keepers_of_history(pruner);
    json_t *names = json_array();
    json_t *json =
        json_pack("{s:s, s:s?, s:b, s:b}", "retention", conf_str(conf, SETTING_ledger_retention),
                  "archive", conf_str(conf, SETTING_ledger_archive), "is_archived",
                  pruner->is_archived, "is_pruning_stopped", pruner_stoppage(pruner).err != APM_OK);

    if (json == nullptr) /* the path is no UTF-8 */
        json = json_object();
    json_set_u64(json, "floor", store_floor(pruner->store)->height);
    json_set_u64(json, "floor_time_ms", store_floor(pruner->store)->time_ms);
    for (uint32_t i = 0; i < pruner->roster->members->n; i++)
        if ((keepers >> i & 1) != 0)
            json_array_append_new(names, json_string(roster_name_of(pruner->roster, i)));
    json_object_set_new(json, "whole_history_at", names);
    const struct missing_history missing = refill_missing(pruner);
    json_object_set_new(json, "missing", range_json(missing.first, missing.last));
    json_object_set_new(json, "missing_in_archive",
                        range_json(missing.hole.first, missing.hole.last));
    return json;
}

static void word(struct prune_notice *notice, const char *text, const char *more,
                 const char *command)
{
    (void)snprintf(notice->text, sizeof(notice->text), "%s%s", text, more);
    notice->command = command;
}

static void word_missing(const struct pruner *pruner, struct archive_file range, const char *place,
                         struct prune_notice *notice)
{
    const struct ledger_error *trouble = &pruner->refill.trouble;
    char first[24] = "up";

    if (range.first > 0)
        (void)snprintf(first, sizeof(first), "%llu", (unsigned long long)range.first);
    (void)snprintf(
        notice->text, sizeof(notice->text), "the blocks %s to %llu are missing from %s: %s", first,
        (unsigned long long)range.last, place,
        trouble->err != APM_OK ? trouble->message : "the node fetches them in the background");
    notice->command =
        trouble->err == APM_ERR_NOT_FOUND
            ? "apm2 ledger refill BACKUP|ARCHIVE  # to do without them, set ledger_refill: false"
            : "apm2 ledger refill";
}

uint32_t pruner_notices(const struct pruner *pruner, struct prune_notice out[PRUNE_NOTICES_MAX])
{
    uint32_t n = 0;

    if (store_is_full(pruner->store))
        word(&out[n++], "the disk of the database is full; ", "a lower ledger_retention frees room",
             "set ledger_retention, reload the node, then: apm2 ledger prune");
    if (pruner->driver->phase == NODE_LOADING)
        return n;
    const struct ledger_error stoppage = pruner_stoppage(pruner);
    if (stoppage.err != APM_OK)
        word(&out[n++], "pruning has stopped: ", stoppage.message, remedy_of(pruner, &stoppage));
    if (!pruner->keeps_all && !pruner_has_rules(pruner))
        word(&out[n++], "ledger_retention has no effect: ", RULES_TEXT, RULES_COMMAND);
    const struct missing_history missing = refill_missing(pruner);
    if (missing.last > 0)
        word_missing(pruner, (struct archive_file){missing.first, missing.last},
                     "the history that this node's retention keeps", &out[n++]);
    if (missing.hole.last > 0)
        word_missing(pruner, missing.hole, "the archive", &out[n++]);
    /* Until the first pass has looked, the archive's extent is not known. */
    const bool has_looked = pruner->pass.number > 1 || pruner->stage != PASS_RAISING;
    if (has_looked && keepers_of_history(pruner) == 0)
        word(&out[n++],
             "no validator has the whole ledger any more, neither in its database nor in an "
             "archive; ",
             "only older backups may have the pruned blocks", "apm2 help ledger prune");
    return n;
}

/* ---- apm2 ledger prune ---- */

static enum apm_err refuse_down(const struct pruner *pruner, struct buf *body)
{
    const bool is_full =
        store_is_full(pruner->store) || pruner_free_bytes(pruner) < DISK_FULL_BYTES;
    char text[DB_DETAIL_MAX + 128];

    (void)snprintf(text, sizeof(text), "this node's database %s: %s",
                   is_full ? "has a full disk, and needs some room first" : "does not answer",
                   store_detail(pruner->store));
    return admin_refuse(body, APM_ERR_DB_UNREACHABLE, text, is_full ? ROOM_COMMAND : "apm2 doctor");
}

static enum apm_err refuse_failed(const struct pruner *pruner, struct buf *body)
{
    const struct pass *asked = &pruner->asked;
    char text[sizeof(asked->error.message) + 64];

    /* A loading node only releases its reserve. It may not have read its floor yet. */
    if (pruner->driver->phase == NODE_LOADING) {
        (void)snprintf(text, sizeof(text), "this node cannot release its disk reserve: %s",
                       asked->error.message);
        return admin_refuse(body, APM_ERR_DB_UNREACHABLE, text, ROOM_COMMAND);
    }
    (void)snprintf(text, sizeof(text), "pruning has stopped at block %llu: %s",
                   (unsigned long long)asked->floor, asked->error.message);
    return admin_refuse(body, asked->error.err, text, remedy_of(pruner, &asked->error));
}

static enum apm_err start(struct pruner *pruner, struct query_args *args, struct buf *ret_body)
{
    if (pruner->keeps_all)
        return admin_refuse(
            ret_body, APM_ERR_REJECTED, "nothing can be freed: this node's ledger_retention is all",
            "set ledger_retention to a time such as 30d or a size such as 50GiB in the "
            "node's settings, and reload it");
    if (pruner->driver->phase != NODE_LOADING && !pruner_has_rules(pruner))
        return admin_refuse(ret_body, APM_ERR_REJECTED, "nothing can be freed: " RULES_TEXT,
                            "upgrade all validators, then: " RULES_COMMAND);
    if (!store_is_up(pruner->store) && !store_is_full(pruner->store) &&
        clock_mono_ms() >= pruner->reconnect_ms)
        return refuse_down(pruner, ret_body);
    if (query_flag(args, "compact"))
        pruner->compaction = COMPACT_ALWAYS;
    else if (!pruner->is_asked)
        pruner->compaction = COMPACT_IF_QUICK;
    pruner->is_asked = true;
    return admin_body(json_pack("{s:I}", "pass", (json_int_t)pruner->pass.number + 1), ret_body);
}

static json_t *progress_json(const struct pruner *pruner)
{
    json_t *json = json_pack("{s:s}", "step", step_of(pruner));

    if (pruner->job != nullptr) {
        json_set_u64(json, "height", pruner->job->progress.height);
        json_set_u64(json, "goal", pruner->job->progress.goal);
    }
    return json;
}

static json_t *result_json(const struct pruner *pruner)
{
    const struct conf *conf = pruner->env->conf;
    const struct pass *pass = &pruner->asked;
    json_t *json =
        json_pack("{s:s, s:s, s:b}", "retention", conf_str(conf, SETTING_ledger_retention), "limit",
                  limit_names[pass->goal.limit], "is_compacted", pass->swept.is_compacted);

    json_object_set_new(json, "is_disk_full",
                        json_boolean(pass->is_urgent && pass->floor == pass->floor_before));
    json_set_u64(json, "floor_before", pass->floor_before);
    json_set_u64(json, "floor", pass->floor);
    json_set_u64(json, "height", pruner->log->recorded_height);
    json_set_u64(json, "freed_bytes", pass->swept.bytes);
    json_set_u64(json, "file_bytes_before", pass->swept.file_bytes_before);
    json_set_u64(json, "file_bytes", pass->swept.file_bytes_after);
    json_set_u64(json, "archive_files", pass->n_files);
    json_set_u64(json, "min_blocks", conf_u64(conf, SETTING_ledger_min_blocks));
    json_set_u64(json, "min_age_ms", conf_ms(conf, SETTING_ledger_min_age));
    json_set_u64(json, "certified_height", pruner_certified_height(pruner));
    json_set_u64(json, "state_interval", conf_u64(conf, SETTING_state_interval));
    return json;
}

enum apm_err query_prune(struct pruner *pruner, struct query_args *args, struct buf *ret_body)
{
    const struct pass *asked = &pruner->asked;
    const uint64_t number = query_u64(args, "pass", 0);
    const bool is_full = store_is_full(pruner->store);

    if (!is_full && !pruner->is_asked && query_finds_it_loading(pruner->driver, ret_body))
        return APM_ERR_NOT_CURRENT;
    if (is_full && pruner->is_released && pruner->driver->phase == NODE_LOADING)
        return refuse_down(pruner, ret_body);
    if (number == 0)
        return start(pruner, args, ret_body);
    if (asked->number < number && !pruner->is_asked && !pruner->pass.is_asked)
        return admin_refuse(ret_body, APM_ERR_FAILED,
                            "the node's consensus was restarted; it goes on pruning by itself",
                            "apm2 ledger prune");
    if (asked->number < number)
        return admin_body(json_pack("{s:o}", "progress", progress_json(pruner)), ret_body);
    if (asked->error.err == APM_OK)
        return admin_body(json_pack("{s:o}", "result", result_json(pruner)), ret_body);
    return refuse_failed(pruner, ret_body);
}

enum apm_err query_refill(struct pruner *pruner, struct query_args *args, struct buf *ret_body)
{
    struct refill *refill = &pruner->refill;

    if (query_finds_it_loading(pruner->driver, ret_body))
        return APM_ERR_NOT_CURRENT;
    if (!store_is_up(pruner->store))
        return refuse_down(pruner, ret_body);
    if (query_flag(args, "reread")) /* each pass begins with that */
        pruner->rest_until_ms = pruner->due_ms = 0;
    if (query_flag(args, "start")) {
        refill->is_asked = true;
        refill->due_ms = 0;
    }
    json_t *body = json_pack("{s:b}", "is_working", refill->is_asked);
    json_object_set_new(body, "trouble", json_string(refill->trouble.message));
    json_set_u64(body, "floor", store_floor(pruner->store)->height);
    json_set_u64(body, "blocks", refill->n_blocks);
    return admin_body(body, ret_body);
}

enum apm_err query_rebase(struct pruner *pruner, struct query_args *args, struct buf *ret_body)
{
    struct states *states = pruner->states;

    if (query_finds_it_loading(pruner->driver, ret_body))
        return APM_ERR_NOT_CURRENT;
    const uint64_t certified = pruner_certified_height(pruner);
    if (query_flag(args, "start") && !base_is_copying(states)) {
        if (certified == 0 || certified < states->book.base_height ||
            certified < store_floor(pruner->store)->height)
            return admin_refuse(ret_body, APM_ERR_NOT_FOUND,
                                "this node has no file of a certified state", nullptr);
        states->book.base_height = 0; /* the stored one may be damaged, even at the same height */
        enum apm_err err = base_copy_begin(states, certified);
        if (err != APM_OK)
            return err;
    }
    return admin_body(json_pack("{s:b, s:I}", "is_copying", base_is_copying(states), "base",
                                (json_int_t)states->book.base_height),
                      ret_body);
}
