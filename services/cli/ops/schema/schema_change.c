#include "services/cli/ops/schema/schema_change.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/schema/definition_diff.h"
#include "common/pure/base/hash.h"
#include "services/cli/ops/base/phrases.h"
#include "services/cli/ops/cluster/reading.h"

static const char *space_of(const struct target *target)
{
    const char *space = target->space;

    return space != nullptr ? space : NAMESPACE_KERNEL;
}

/* ---- what is in force ---- */

static enum apm_err take_version(const char *space, const json_t *version,
                                 struct schema_row *ret_row, struct definition **ret_definition,
                                 struct command_error *error)
{
    struct error_detail detail = {"it does not match its digest"};
    uint8_t *bytes = schema_row_of_version(space, version, ret_row)
                         ? schema_row_take_definition(ret_row, version)
                         : nullptr;
    bool is_read = bytes != nullptr && definition_of_bytes(span_of(bytes, ret_row->size),
                                                           ret_definition, &detail) == APM_OK;

    free(bytes);
    return is_read ? APM_OK
                   : command_fail(error, APM_ERR_CORRUPT,
                                  "the definition in force cannot be read: %s", detail.text);
}

enum apm_err schema_in_force(const struct target *target, const char *prefix,
                             struct schema_row *ret_row, struct definition **ret_definition,
                             struct command_error *ret_error)
{
    const char *space = space_of(target);

    *ret_row = (struct schema_row){.version = 0};
    *ret_definition = nullptr;
    if (prefix[0] == 0 || strlen(prefix) > EVENT_RESOURCE_MAX)
        return command_fail(ret_error, APM_ERR_USAGE,
                            "a prefix has 1 to %u characters, as in orders/", EVENT_RESOURCE_MAX);
    json_t *version =
        read_row(target, "definitions",
                 json_pack("{s:s, s:s}", "namespace", space, "resource", prefix), ret_error);
    const enum apm_err err = version != nullptr
                                 ? take_version(space, version, ret_row, ret_definition, ret_error)
                                 : ret_error->err;
    json_decref(version);
    return err;
}

static enum apm_err read_present(struct schema_change *change, struct command_error *error)
{
    definition_free(change->present);
    return schema_in_force(&change->submitter.target, change->prefix, &change->row,
                           &change->present, error);
}

enum apm_err schema_change_open(const struct target *target, const char *prefix,
                                bool accepts_breaks, struct schema_change *change,
                                struct command_error *ret_error)
{
    *change = (struct schema_change){.prefix = prefix, .accepts_breaks = accepts_breaks};
    enum apm_err err = submitter_open(target, &change->submitter, ret_error);

    if (err == APM_OK)
        err = read_present(change, ret_error);
    if (err != APM_OK || change->present == nullptr || strcmp(change->row.prefix, prefix) == 0)
        return err;
    (void)command_reject(ret_error, OUTCOME_SCHEMA_OVERLAPS,
                         "%s lies within %s, the prefix of the type %s", prefix, change->row.prefix,
                         change->row.type);
    return ret_error->err;
}

void schema_change_release(struct schema_change *change)
{
    definition_free(change->present);
    definition_free(change->wanted);
}

/* ---- changing it ---- */

static struct hash wanted_digest(const struct schema_change *change)
{
    return definition_digest(definition_bytes(change->wanted));
}

static bool is_in_force(const struct schema_change *change)
{
    const struct hash digest = wanted_digest(change);

    return change->present != nullptr && hash_eq(&digest, &change->row.digest);
}

static enum apm_err accept_breaks(struct schema_change *change, const json_t *breaks,
                                  struct command_error *error)
{
    for (size_t i = 0; i < json_array_size(breaks); i++)
        tell_note("breaks: %s", json_string_value(json_array_get(breaks, i)));
    change->is_breaking = true;
    return tell_and_confirm(
        "Steps that do not fit the new version will be refused, while stored values "
        "stay as they are",
        error);
}

static enum apm_err check_compatible(struct schema_change *change, struct command_error *error)
{
    if (change->present == nullptr ||
        definition_is_compatible_in_rules_6(change->present, change->wanted, nullptr))
        return APM_OK;
    if (definition_is_compatible(change->present, change->wanted, nullptr)) {
        /* A cluster under rules 6 needs the flag, and later rules ignore it. */
        change->is_breaking = change->accepts_breaks;
        return APM_OK;
    }
    json_t *breaks = definition_breaks(change->present, change->wanted);
    if (change->accepts_breaks) {
        const enum apm_err err = accept_breaks(change, breaks, error);
        json_decref(breaks);
        return err;
    }
    (void)command_reject(error, OUTCOME_SCHEMA_INCOMPATIBLE,
                         "this does not accept all that version %llu of %s does: %s",
                         (unsigned long long)change->row.version, change->row.type,
                         json_string_value(json_array_get(breaks, 0)));
    (void)json_array_remove(breaks, 0);
    error->causes = breaks;
    return error->err;
}

/* A new type with such a prefix would govern no name that anybody uses, and block those that were
 * meant. */
static enum apm_err check_prefix(const struct schema_change *change, struct command_error *error)
{
    const char *prefix = change->prefix;

    if (change->present != nullptr)
        return APM_OK;
    if (strchr(prefix, '*') != nullptr) {
        (void)command_fail(error, APM_ERR_USAGE,
                           "nothing was registered: the star in %s would match only a star",
                           prefix);
        command_hint(error, "a prefix is the beginning of names, as in orders/");
        return error->err;
    }
    if (strchr("/.:-_", prefix[strlen(prefix) - 1]) == nullptr)
        tell_note("note: without a final slash, the type also governs names such as %s2/a", prefix);
    return APM_OK;
}

/* Adds the prefix and the version in force to the payload, and consumes it. */
static enum apm_err submit(struct schema_change *change, const char *type, json_t *payload,
                           struct command_error *error)
{
    (void)json_object_set_new(payload, "resource", json_string(change->prefix));
    if (change->present != nullptr)
        (void)json_object_set_new(payload, "replaces",
                                  json_string(hash_to_text(&change->row.digest).text));
    *error = (struct command_error){0};
    return submit_event(&change->submitter, type, payload, error);
}

static bool needs_rules_4(const struct schema_change *change)
{
    return change->is_breaking ||
           (change->wanted != nullptr && definition_is_extended(change->wanted));
}

static enum apm_err submit_wanted(struct schema_change *change, bool is_proposal,
                                  struct command_error *error)
{
    json_t *payload =
        json_pack("{s:o*, s:o*}", "breaking", change->is_breaking ? json_integer(1) : nullptr,
                  "proposal", is_proposal ? json_integer(1) : nullptr);

    schema_row_put_definition(payload, definition_bytes(change->wanted));
    return submit(change,
                  is_proposal || needs_rules_4(change) ? "SchemaDefined" : "SchemaRegistered",
                  payload, error);
}

static void fail_for_objects(const struct schema_change *change, struct command_error *error)
{
    struct schema_fault fault = {.why = ""};

    (void)definition_keeps_states(change->present, change->wanted, &fault);
    (void)command_reject(error, OUTCOME_SCHEMA_PREFIX_IN_USE,
                         "while %s has objects, the type keeps its name, "
                         "states and lapses: %s",
                         change->prefix, schema_fault_text(&fault).text);
    command_hint(error,
                 "keep them, or end the type with `apm2 schema retire %s` and delete its objects",
                 change->prefix);
}

enum apm_err schema_change_register(struct schema_change *change, struct command_error *ret_error)
{
    struct command_error ignored = {0};

    change->is_unchanged = is_in_force(change);
    enum apm_err err = change->is_unchanged ? APM_OK : check_compatible(change, ret_error);
    if (err == APM_OK)
        err = check_prefix(change, ret_error);
    if (err != APM_OK || change->is_unchanged)
        return err;
    const uint64_t version = change->row.version + 1;
    err = submit_wanted(change, false, ret_error);
    if (err != APM_OK) {
        if (change->submitter.code == OUTCOME_NO_RIGHT)
            (void)command_reject(ret_error, OUTCOME_NO_RIGHT,
                                 "the key needs the right schema/register for %s in %s",
                                 change->prefix, space_of(&change->submitter.target));
        command_advise(ret_error, ABOUT_TYPE, change->prefix);
        if (change->submitter.code == OUTCOME_SCHEMA_PREFIX_IN_USE && change->is_breaking)
            fail_for_objects(change, ret_error);
        change->lacks_approval = change->submitter.code == OUTCOME_SCHEMA_NOT_APPROVED;
        change->is_proposed =
            change->lacks_approval && submit_wanted(change, true, &ignored) == APM_OK;
        return err;
    }
    /* It is registered, also if this read fails or already finds a later version. */
    if (read_present(change, &ignored) == APM_OK && is_in_force(change))
        return APM_OK;
    change->row = (struct schema_row){.digest = wanted_digest(change),
                                      .version = version,
                                      .size = definition_bytes(change->wanted).size};
    (void)snprintf(change->row.space, sizeof(change->row.space), "%s",
                   space_of(&change->submitter.target));
    (void)snprintf(change->row.type, sizeof(change->row.type), "%.*s",
                   SCHEMA_NAME(definition_name(change->wanted)));
    return APM_OK;
}

const char *schema_change_groups_note(const struct schema_change *change)
{
    return definition_approvers(change->present).n_groups > 0 ? " from different groups" : "";
}

enum apm_err schema_change_approve(struct schema_change *change, struct command_error *ret_error)
{
    const struct hash digest = wanted_digest(change);

    if (change->present == nullptr || definition_approvers(change->present).need == 0)
        return command_fail(ret_error, APM_ERR_NOT_FOUND,
                            "%s has no approvers, so a new version needs no approval",
                            change->prefix);
    if (is_in_force(change))
        return command_fail(ret_error, APM_ERR_REJECTED, "this version of %s is in force already",
                            change->prefix);
    enum apm_err err = check_compatible(change, ret_error);
    if (err != APM_OK)
        return err;
    return schema_change_consent(change, hash_to_text(&digest).text, ret_error);
}

enum apm_err schema_change_consent(struct schema_change *change, const char *digest,
                                   struct command_error *ret_error)
{
    const enum apm_err err =
        submit(change, "SchemaApproved", json_pack("{s:s}", "digest", digest), ret_error);

    if (err != APM_OK)
        command_advise(ret_error, ABOUT_TYPE, change->prefix);
    return err;
}

void schema_change_ask_approvers(const struct schema_change *change, struct command_error *error)
{
    const struct hash digest = wanted_digest(change);

    command_hint(error,
                 "%u of its approvers%-s first run `apm2 approval approve-policy %s --digest %s "
                 "--key PEM`; then repeat this",
                 definition_approvers(change->present).need, schema_change_groups_note(change),
                 change->prefix, hash_to_text(&digest).text);
}
