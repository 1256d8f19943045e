#include "services/cli/ops/ledger/ledger_copies.h"

#include <stdio.h>
#include <string.h>

#include "common/platform/json/json_field.h"
#include "common/pure/base/hash.h"
#include "services/cli/ops/cluster/ask.h"

constexpr unsigned FAULTS_BYTES = 600;

struct search {
    const struct target *target;
    const json_t *peers; /* of the anti-entropy's status */
    uint64_t height;     /* up to here all are there */
    struct hash last;
    char faults[FAULTS_BYTES]; /* of the next one */
    bool is_pruned;            /* one of them is that */
};

static void add_fault(struct search *search, const char *peer, const char *fault)
{
    size_t used = strlen(search->faults);

    (void)snprintf(search->faults + used, sizeof(search->faults) - used, "%s%.64s %.200s",
                   used > 0 ? ", " : "", peer, fault);
}

/* One range, from this peer. */
static void ask_peer(struct search *search, const char *peer)
{
    struct command_error error = {0};
    struct hash_text last = hash_to_text(&search->last);
    json_t *body = nullptr;
    json_t *args = json_pack("{s:s, s:I, s:s}", "peer", peer, "from",
                             (json_int_t)search->height + 1, "last", last.text);
    const struct request request = {"anti-entropy", "copy", args};
    enum apm_err err;

    do {
        json_decref(body);
        body = nullptr;
        err = ask_service(search->target, &request, &body, &error);
    } while (err == APM_OK && json_flag(body, "is_arriving"));
    uint64_t height = err == APM_OK ? json_u64(body, "height") : 0;

    if (height > search->height &&
        json_field_hex(body, "last", sizeof(search->last), search->last.b))
        search->height = height;
    else
        add_fault(search, peer, err == APM_OK ? json_text(body, "fault") : error.message);
    search->is_pruned = search->is_pruned || json_flag(body, "is_pruned");
    json_decref(args);
    json_decref(body);
}

static void ask_each(struct search *search)
{
    const uint64_t before = search->height;

    search->faults[0] = 0;
    search->is_pruned = false;
    for (size_t i = 0; search->height == before && i < json_array_size(search->peers); i++)
        ask_peer(search, json_text(json_array_get(search->peers, i), "peer"));
}

enum apm_err ledger_copies_check(const struct target *target, uint64_t from, uint64_t to,
                                 bool *ret_is_pruned, struct command_error *ret_error)
{
    json_t *status = nullptr;
    const struct request request = {"anti-entropy", "status", nullptr};
    enum apm_err err = ask_service(target, &request, &status, ret_error);
    if (err != APM_OK)
        return err;

    struct search search = {
        .target = target,
        .peers = json_object_get(status, "peers"),
        .height = from - 1,
    };
    uint64_t before;
    do {
        before = search.height;
        ask_each(&search);
        if (tell_is_watched())
            tell_progress("other nodes have the blocks up to %llu of %llu",
                          (unsigned long long)search.height, (unsigned long long)to);
    } while (search.height > before && search.height < to);
    tell_progress_end();
    json_decref(status);
    *ret_is_pruned = search.is_pruned;
    if (search.height >= to)
        return APM_OK;
    (void)command_fail(ret_error, APM_ERR_REJECTED,
                       "nothing was removed: no other node gives block %llu intact (%s)",
                       (unsigned long long)search.height + 1, search.faults);
    command_hint(ret_error,
                 "start the other nodes and repair one node after the other, or copy a backup "
                 "that has this block to ledger.db in the data directory");
    return APM_ERR_REJECTED;
}
