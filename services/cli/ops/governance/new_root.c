#include "services/cli/ops/governance/new_root.h"

#include "common/platform/governance/change.h"
#include "common/platform/json/json_field.h"
#include "common/platform/os/buf.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/event/approval.h"
#include "common/pure/event/joint.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/keys/key_file.h"
#include "services/cli/ops/submit/actor_key.h"

constexpr unsigned IDS_BYTES_MAX = 200;

enum apm_err new_root_check_rules(const struct target *target, struct command_error *ret_error)
{
    json_t *body = nullptr;
    const enum apm_err err = ask_when_loaded(target, "parameters", &body, ret_error);
    const uint64_t rules = json_u64(json_object_get(body, "parameters"), "rules_version");

    json_decref(body);
    return err == APM_OK ? require_served_rules(rules, ret_error) : err;
}

enum apm_err new_root_read_grantee(const struct target *target, const char *text,
                                   struct key *ret_key, struct command_error *ret_error)
{
    struct error_detail detail = {""};
    bool is_t0 = false;

    if (key_file_means_t0(text, &is_t0, &detail) != APM_OK)
        return command_fail(ret_error, APM_ERR_USAGE, "--grantee: %s", detail.text);
    if (!is_t0)
        return actor_key_read(text, "--grantee", ret_key, ret_error);
    *ret_key = joint_root_key;
    return new_root_check_rules(target, ret_error);
}

static enum apm_err refuse_choice(const json_t *rows, const char *space, const char *id,
                                  struct command_error *error)
{
    struct buf ids;

    buf_init(&ids, IDS_BYTES_MAX);
    for (size_t i = 0; i < json_array_size(rows); i++)
        buf_printf(&ids, "%s%s", i > 0 ? ", " : "", json_text(json_array_get(rows, i), "id"));
    if (json_array_size(rows) == 0)
        (void)command_fail(error, APM_ERR_NOT_FOUND, "namespace %s has no root", space);
    else if (id != nullptr)
        (void)command_fail(error, APM_ERR_NOT_FOUND,
                           "--id %s: namespace %s has no such root; it has %s", id, space,
                           buf_str(&ids));
    else
        (void)command_fail(error, APM_ERR_USAGE,
                           "namespace %s has several roots; choose one with --id: %s", space,
                           buf_str(&ids));
    buf_release(&ids);
    return error->err;
}

static const json_t *choose(const json_t *rows, const char *id)
{
    if (id == nullptr)
        return json_array_size(rows) == 1 ? json_array_get(rows, 0) : nullptr;
    for (size_t i = 0; i < json_array_size(rows); i++)
        if (strcmp(json_text(json_array_get(rows, i), "id"), id) == 0)
            return json_array_get(rows, i);
    return nullptr;
}

enum apm_err new_root_find(const struct target *target, const char *space, const char *id,
                           struct root_summary *ret_root, struct command_error *ret_error)
{
    json_t *args = json_pack("{s:s}", "namespace", space), *body = nullptr;
    enum apm_err err = ask(target, "roots", args, &body, ret_error);

    json_decref(args);
    if (err != APM_OK)
        return err;
    const json_t *rows = json_object_get(body, "roots"), *row = choose(rows, id);
    struct root_summary root = {.n_delegations = json_u64(row, "delegations"),
                                .n_leases = json_u64(row, "leases")};
    if (row == nullptr)
        err = refuse_choice(rows, space, id, ret_error);
    else if (json_field_text(row, "id", root.id, sizeof(root.id)) &&
             json_field_hex(row, "owner", sizeof(root.owner), root.owner.b))
        *ret_root = root;
    else
        err = command_fail(ret_error, APM_ERR_FAILED, "the node's list of roots is malformed");
    json_decref(body);
    return err;
}

enum apm_err new_root_submit(const struct target *target, const struct proposal *proposal,
                             struct command_error *ret_error)
{
    union event_payload payload = proposal->payload;
    uint8_t bytes[EVENT_ENCODED_MAX];
    char hex[2 * EVENT_ENCODED_MAX + 1];
    json_t *body = nullptr;
    enum apm_err err = new_root_check_rules(target, ret_error);

    if (err != APM_OK)
        return err;
    payload.NamespaceRootReplaced.approvals = approvals_bytes(&proposal->approvals);
    size_t size = event_payload_encode(EVENT_NamespaceRootReplaced, &payload, bytes, sizeof(bytes));
    MUST(size > 0);
    hex_encode(bytes, size, hex);
    json_t *args = json_pack("{s:s}", "payload", hex);
    err = ask(target, "replace_root", args, &body, ret_error);
    json_decref(args);
    json_decref(body);
    return err;
}

enum apm_err new_root_check_owner(const struct target *target, const struct proposal *proposal,
                                  struct command_error *ret_error)
{
    const struct payload_NamespaceRootReplaced *asked = &proposal->payload.NamespaceRootReplaced;
    char space[ID_BYTES_MAX + 1], id[ID_BYTES_MAX + 1], owner[ACTOR_KEY_TEXT];
    struct root_summary root;

    (void)snprintf(space, sizeof(space), "%.*s", (int)asked->name.size, asked->name.data);
    (void)snprintf(id, sizeof(id), "%.*s", (int)asked->capability_id.size,
                   asked->capability_id.data);
    const enum apm_err err = new_root_find(target, space, id, &root, ret_error);
    if (err != APM_OK || key_eq(&root.owner, &asked->owner))
        return err;
    change_owner_text(&root.owner, owner);
    return command_fail(ret_error, APM_ERR_REJECTED,
                        "another change came first: %s holds the root now", owner);
}
