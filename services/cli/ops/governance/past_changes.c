#include "services/cli/ops/governance/past_changes.h"

#include "common/platform/governance/change.h"
#include "common/platform/json/json_field.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/text.h"
#include "common/pure/event/outcome.h"
#include "common/pure/event/refusal.h"
#include "services/cli/ops/cluster/reading.h"
#include "services/cli/ops/cluster/session.h"
#include "services/cli/ops/governance/board_client.h"

constexpr unsigned TIMEOUT_MS = 30000;
/* A search reads whole ledgers, so a few mistyped digits do not start one. */
constexpr unsigned ID_DIGITS_MIN = 12;

static void list_types(struct buf *types)
{
    for (enum event_type type = 0; type < EVENT_NONE; type++)
        if (approval_is_needed(type))
            (void)buf_printf(types, "%s%s", types->size > 0 ? "," : "", event_info(type)->name);
}

/* The id is that of the event without its approvals. nullptr: this version cannot read it. */
static struct proposal *proposal_in(const json_t *record, const struct hash *chain)
{
    static const struct electors none = {.n_validators = 0};
    json_t *payload = json_deep_copy(json_object_get(json_object_get(record, "event"), "payload"));
    struct error_detail ignored = {""};
    struct proposal *proposal = nullptr;

    (void)json_object_del(payload, "approvals");
    json_t *event = json_pack("{s:s, s:o*}", "type", json_text(record, "type"), "payload", payload);
    return proposal_new(event, chain, &none, &proposal, &ignored) == APM_OK ? proposal : nullptr;
}

static void add_change(json_t *changes, const json_t *record, const struct hash *chain)
{
    static const char *const copied[] = {"namespace", "seq", "time_ms", "type", "bundle", "party"};
    char text[CHANGE_TEXT_BYTES];

    if (strcmp(json_text(record, "outcome"), "APPLIED") != 0)
        return;
    struct proposal *proposal = proposal_in(record, chain);
    if (proposal == nullptr)
        return;
    change_text(proposal, text);
    json_t *change =
        json_pack("{s:s, s:s}", "id", hash_to_text(&proposal->content).text, "change", text);
    for (size_t i = 0; i < N_ELEMENTS(copied); i++)
        (void)json_object_set(change, copied[i], json_object_get(record, copied[i]));
    (void)json_array_append_new(changes, change);
    proposal_destroy(&proposal);
}

static bool take_records(struct apm2_watch *watch, const struct hash *chain, json_t *changes,
                         struct apm2_error_detail *ret_why)
{
    const struct apm2_item *item = nullptr;

    while (item == nullptr || item->kind != APM2_ITEM_END) {
        if (!apm2_watch_next(watch, TIMEOUT_MS, &item, ret_why))
            return false;
        if (item == nullptr || item->kind != APM2_ITEM_RECORD)
            continue;
        json_t *record = json_loads(item->json, JSON_ALLOW_NUL, nullptr);
        add_change(changes, record, chain);
        json_decref(record);
    }
    const struct apm2_watch_progress progress = apm2_watch_progress(watch);
    if (progress.has_skipped)
        tell_warning("note: the records below %llu are pruned, with their changes",
                     (unsigned long long)progress.first);
    return true;
}

static void explain_denial(struct command_error *error)
{
    if (error->refusal != REFUSAL_BY_PREFIX) {
        command_note_denied_read(error);
        return;
    }
    (void)command_fail(error, APM_ERR_DENIED,
                       REFUSAL_BY_PREFIX_TEXT ", and this key may not read what T0 has approved");
    command_hint(error, "name a key that the consortium's file lists, or one without a prefix");
}

enum apm_err past_changes_read(const struct target *target, json_t *changes,
                               struct command_error *ret_error)
{
    struct apm2_watch_options options = {
        .size = sizeof(options), .space = target->space, .from = "oldest", .ends_at_newest = true};
    struct session *reading = nullptr;
    struct apm2_watch *watch = nullptr;
    struct apm2_error_detail why;
    struct buf types;

    options.timeout_ms = target_timeout(target, TIMEOUT_MS);
    if (session_open_as_asked(target, &reading, ret_error) != APM_OK)
        return ret_error->err;
    buf_init(&types, (size_t)EVENT_NONE * ID_BYTES_MAX);
    list_types(&types);
    options.types = buf_str(&types);
    options.silence_max_ms = options.timeout_ms;
    struct hash chain;
    memcpy(chain.b, apm2_cluster_chain(reading->chain), sizeof(chain.b));
    const bool is_read = apm2_watch_records(reading->library, &options, &watch, &why) &&
                         take_records(watch, &chain, changes, &why);
    apm2_watch_close(&watch);
    buf_release(&types);
    if (!is_read && command_fail_detail(ret_error, &why) == APM_ERR_DENIED)
        explain_denial(ret_error);
    return is_read ? APM_OK : ret_error->err;
}

/* A new reference to an array of {"name"}. */
static json_t *spaces_to_search(const struct target *target)
{
    const char *given = target->space;
    json_t *body = given == nullptr ? read_answer(target, "namespaces", nullptr, nullptr) : nullptr;
    json_t *spaces = json_incref(json_object_get(body, "namespaces"));

    json_decref(body);
    return spaces != nullptr
               ? spaces
               : json_pack("[{s:s}]", "name", given != nullptr ? given : NAMESPACE_KERNEL);
}

json_t *past_changes_find(const struct target *target, const char *id)
{
    struct hash_text digits;
    const size_t n_digits = text_hex_digits(id, digits.text, sizeof(digits.text));
    struct target asked = *target;
    json_t *found = nullptr;
    size_t n_found = 0;

    if (n_digits < ID_DIGITS_MIN)
        return nullptr;
    json_t *spaces = spaces_to_search(target), *changes = json_array();
    for (size_t i = 0; i < json_array_size(spaces); i++) {
        struct command_error error = {0};
        asked.space = json_text(json_array_get(spaces, i), "name");
        enum apm_err err = past_changes_read(&asked, changes, &error);
        /* The operator of this host's node needs no key, and after a hand-over has none. */
        if (err == APM_ERR_DENIED && target->key == nullptr && board_is_here(target)) {
            struct target own_node = asked;
            own_node.trusts_node = true;
            err = past_changes_read(&own_node, changes, &(struct command_error){0});
        }
        if (err != APM_OK && err != APM_ERR_DENIED)
            break;
    }
    for (size_t i = 0; i < json_array_size(changes); i++) {
        json_t *change = json_array_get(changes, i);
        if (strncmp(json_text(change, "id"), digits.text, n_digits) == 0 && n_found++ == 0)
            found = change;
    }
    found = n_found == 1 ? json_incref(found) : nullptr;
    json_decref(changes);
    json_decref(spaces);
    return found;
}

enum apm_err past_changes_explain(const struct target *target, const struct proposal *proposal,
                                  struct command_error *error)
{
    const enum apm_err err = error->err;
    const uint8_t outcome = error->outcome;
    struct target quiet = *target;

    quiet.is_quiet = true;
    quiet.space = nullptr;
    quiet.trusts_node = board_is_here(target); /* this host may have no actor's key */
    json_t *change = past_changes_find(&quiet, hash_to_text(&proposal->content).text);
    if (change == nullptr)
        return err;
    (void)command_fail(error, err,
                       "%s%sthis proposal was applied before, as record %llu of namespace %s; "
                       "nothing was changed now",
                       outcome != OUTCOME_APPLIED ? outcome_name(outcome) : "",
                       outcome != OUTCOME_APPLIED ? ": " : "",
                       (unsigned long long)json_u64(change, "seq"), json_text(change, "namespace"));
    error->outcome = outcome;
    command_hint(error, "apm2 event get %s", json_text(change, "bundle"));
    json_decref(change);
    return err;
}
