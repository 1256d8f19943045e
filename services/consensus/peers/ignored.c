#include "services/consensus/peers/ignored.h"

#include "common/platform/os/file.h"
#include "common/platform/os/log.h"
#include "common/pure/event/approval.h"
#include "services/consensus/query/query.h"

constexpr unsigned PATH_BYTES = 1100;
#define FILE_BYTES_MAX (4u * KIB)

/* VALIDATOR_NONE: no other validator has this record. */
static uint32_t place_of(const struct ignored *ignored, const struct hash *instance)
{
    for (uint32_t i = 0; i < ignored->roster->members->n; i++)
        if (i != ignored->roster->self &&
            hash_eq(&ignored->roster->members->cards[i].instance, instance))
            return i;
    return VALIDATOR_NONE;
}

/* ---- the list ---- */

static bool path_of(const struct ignored *ignored, char path[PATH_BYTES])
{
    int size =
        snprintf(path, PATH_BYTES, "%s/ignored", conf_str(ignored->env->conf, SETTING_data_dir));

    return size > 0 && (size_t)size < PATH_BYTES;
}

static enum apm_err save(const struct ignored *ignored)
{
    uint8_t bytes[FILE_BYTES_MAX];
    struct writer writer = writer_of(bytes, sizeof(bytes));
    char path[PATH_BYTES];

    for (uint32_t i = 0; i < ignored->n; i++) {
        writer_bin(&writer, hash_span(&ignored->list[i].instance));
        writer_u64(&writer, ignored->list[i].until_ms);
    }
    return path_of(ignored, path) ? file_replace(path, span_of(bytes, writer.size))
                                  : APM_ERR_TOO_LARGE;
}

void ignored_load(struct ignored *ignored)
{
    char path[PATH_BYTES];
    struct buf bytes;

    if (!path_of(ignored, path) || file_read(path, FILE_BYTES_MAX, &bytes) != APM_OK)
        return;
    struct reader reader = reader_of(buf_span(&bytes));
    for (; ignored->n < VALIDATORS_MAX; ignored->n++) {
        struct span instance = reader_bin(&reader, sizeof(struct hash));
        ignored->list[ignored->n].until_ms = reader_u64(&reader);
        if (reader.verdict != WIRE_OK || instance.size != sizeof(struct hash))
            break;
        memcpy(&ignored->list[ignored->n].instance, instance.data, instance.size);
    }
    buf_release(&bytes);
}

/* Those that are no validators any more leave the list, too, so there is always room. */
static void take_out(struct ignored *ignored, const struct hash *instance)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < ignored->n; i++)
        if (!hash_eq(&ignored->list[i].instance, instance) &&
            place_of(ignored, &ignored->list[i].instance) != VALIDATOR_NONE)
            ignored->list[n++] = ignored->list[i];
    ignored->n = n;
}

/* {"instance", "until_ms"}; without a time, the validator is heard again. */
enum apm_err query_ignore(struct ignored *ignored, struct query_args *args, struct buf *ret_body)
{
    uint64_t until_ms = query_u64(args, "until_ms", 0);
    struct hash instance;

    if (ignored->driver->phase != NODE_RUNNING || !query_hash(args, "instance", &instance) ||
        place_of(ignored, &instance) == VALIDATOR_NONE) {
        admin_error_body(ret_body, "no other validator has this safety record", nullptr);
        return APM_ERR_NOT_FOUND;
    }
    take_out(ignored, &instance);
    if (until_ms != 0 && ignored->n < VALIDATORS_MAX) {
        ignored->list[ignored->n].instance = instance;
        ignored->list[ignored->n++].until_ms = until_ms;
    }
    enum apm_err err = save(ignored);
    if (err != APM_OK)
        LOG_WARN("ignored_not_kept", F_ERR(err));
    return admin_body(
        json_pack("{s:s}", "node_id", roster_name_of(ignored->roster, ignored->roster->self)),
        ret_body);
}

/* ---- who is ignored now ---- */

/* The proposal of its removal can still be approved. One from before a rewind may be too far ahead.
 */
static bool is_open(const struct ignored *ignored, uint64_t until_ms)
{
    uint64_t now_ms = driver_next_block_ms(ignored->driver);

    return now_ms < until_ms && until_ms <= now_ms + APPROVAL_LIFE_MAX_MS;
}

static bool is_void(const struct ignored *ignored, const struct card *card, uint64_t until_ms)
{
    const union event_payload removal = {.ValidatorRemoved = {.id = log_text(card->id),
                                                              .replaces = card->instance,
                                                              .expires_at_ms = until_ms}};

    if (card->id[0] == 0) /* a recovery has added it, and its card is not here yet */
        return false;
    const struct hash id =
        approval_content(&ignored->roster->genesis->chain, EVENT_ValidatorRemoved, &removal);
    return ignored->is_void(ignored->context, &id);
}

static uint64_t find_listed(const struct ignored *ignored)
{
    uint64_t listed = 0;

    for (uint32_t i = 0; i < ignored->n; i++) {
        uint32_t place = place_of(ignored, &ignored->list[i].instance);
        if (place != VALIDATOR_NONE && is_open(ignored, ignored->list[i].until_ms) &&
            !is_void(ignored, &ignored->roster->members->cards[place], ignored->list[i].until_ms))
            listed |= bit_u64(place);
    }
    return listed;
}

static bool can_do_without(const struct ignored *ignored, uint64_t listed, uint64_t now_ms)
{
    uint64_t patience_ms = 2 * ignored->driver->config.stall_timeout_ms;
    bool is_stalled = (ignored->driver->pending.any || ignored->driver->pending.any_config) &&
                      now_ms > ignored->driver->pending.oldest_ms + patience_ms;
    uint32_t n_working = 0;

    for (uint32_t i = 0; i < ignored->roster->members->n; i++)
        n_working +=
            (listed & bit_u64(i)) == 0 &&
            (i == ignored->roster->self || peers_is_heard(ignored->peers, i, now_ms)) &&
            now_ms < ignored->peers->watch.peers[i].worked_ms + peers_idle_ms(ignored->peers);
    return !is_stalled && n_working >= quorum_size(ignored->roster->members->n);
}

/* This node would get no block from it, so it asks for another leader. */
static void ask_for_handoff(struct ignored *ignored)
{
    struct input input = {
        .kind = INPUT_OPERATOR_TRANSFER, .from = VALIDATOR_NONE, .transfer_to = VALIDATOR_NONE};

    if (term_cmp(ignored->asked_for, ignored->driver->view.term) == 0)
        return;
    ignored->asked_for = ignored->driver->view.term;
    driver_input(ignored->driver, &input);
}

void ignored_turn(struct ignored *ignored, uint64_t now_ms)
{
    uint64_t listed = find_listed(ignored);
    uint64_t now = listed != 0 && can_do_without(ignored, listed, now_ms) ? listed : 0;
    char names[200];

    if (now != ignored->now) {
        roster_names_of(ignored->roster, now, names, sizeof(names));
        LOG_WARN("ignoring", F_STR("validators", names));
    }
    ignored->now = now;
    if (ignored->driver->view.leader < VALIDATORS_MAX &&
        (now & bit_u64(ignored->driver->view.leader)) != 0)
        ask_for_handoff(ignored);
}

bool ignored_drops(const struct ignored *ignored, uint32_t from, enum wire_id id)
{
    bool takes_part = id == WIRE_proposal || id == WIRE_vote || id == WIRE_commit_vote ||
                      id == WIRE_timeout || id == WIRE_transfer;

    return takes_part && from < VALIDATORS_MAX && (ignored->now & bit_u64(from)) != 0;
}
