#include "services/cli/ops/gateway/caller_add.h"

#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/keys/key_text.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/file.h"
#include "common/platform/os/new_file.h"
#include "services/cli/ops/cluster/reading.h"
#include "services/cli/ops/gateway/caller_rights.h"
#include "services/cli/ops/gateway/caller_rivals.h"
#include "services/cli/ops/submit/submitter.h"

static bool can_be_parent(const char *parent, const struct caller_file *file, const json_t *row)
{

    const struct span rights = span_of_text(json_text(row, "rights"));

    if (strcmp(json_text(row, "state"), "live") != 0 ||
        (file->allows_login && !rights_text_covers(rights, span_of_text(GRANT_LOGIN_RIGHT))))
        return false;
    return parent != nullptr ? strcmp(parent, json_text(row, "id")) == 0
                             : rights_text_covers(rights, span_of_text("capability/grant"));
}

static json_t *find_parents(const struct target *target, const char *parent,
                            const struct caller_file *file, const struct apm2_key *key)
{
    json_t *rows =
        read_rows(target, "capabilities", json_pack("{s:s}", "namespace", file->space), nullptr);
    json_t *held = json_array(), *signer = json_of_hex(apm2_key_public(key), sizeof(struct key));

    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        if (json_equal(json_object_get(row, "subject"), signer) && can_be_parent(parent, file, row))
            (void)json_array_append(held, row);
    }
    json_decref(signer);
    json_decref(rows);
    return held;
}

/* A member of a consortium can grant only below its own prefixes. */
static void place_voter(struct caller_grant *grant, const json_t *held)
{
    const char *shortest = nullptr;

    for (size_t i = 0; i < json_array_size(held); i++) {
        const char *prefix = json_text(json_array_get(held, i), "resource_prefix");
        if (shortest == nullptr || strlen(prefix) < strlen(shortest))
            shortest = prefix;
    }
    if (shortest != nullptr &&
        strlen(shortest) + sizeof(CALLER_VOTER_PREFIX) <= sizeof(grant->prefix))
        (void)snprintf(grant->prefix, sizeof(grant->prefix), "%s" CALLER_VOTER_PREFIX, shortest);
}

/* With several prefixes or default rights, it leaves out what the signer cannot give. If the
 * cluster does not answer, the plan stays, and the grant reports that. */
static void fit(const struct target *target, const struct caller_add_request *request,
                const struct caller_file *file, struct grant_plan *plan)
{
    const bool needs_place = file->is_voter && !request->has_prefix &&
                             caller_grant_is_voters_place(&plan->grants.list[0]);
    struct submitter submitter;
    const bool may_narrow = plan->grants.n > 1 || strchr(plan->optional[0], '*') != nullptr;

    if ((!may_narrow && !needs_place) ||
        submitter_prepare(target, (struct session_terms){}, &submitter,
                          &(struct command_error){0}) != APM_OK)
        return;
    json_t *held = find_parents(target, request->parent, file, submitter.key);
    if (needs_place)
        place_voter(&plan->grants.list[0], held);
    else
        grant_plan_narrow(plan, held);
    json_decref(held);
}

static void note_differences(const struct caller_grant *grant, const char *left_out)
{
    if (left_out[0] != 0)
        tell_note("note: the prefix \"%s\" does not get %s, which your key cannot grant "
                  "there",
                  grant->prefix, left_out);
    if (grant->inherited_prefix[0] != 0)
        tell_note("note: --all has given rights only below \"%s\", the prefix of "
                  "the parent capability; for several prefixes, use --and-prefix",
                  grant->inherited_prefix);
}

/* After the grants, it updates the file, and notes where they differ from the request. */
static void review(bool has_expiry, const struct caller_folder *folder, struct caller_file *file,
                   const struct grant_plan *plan)
{

    struct command_error error = {0};

    if (caller_rights_learn(folder, file, &error) != APM_OK)
        tell_warning("warning: the caller may have inherited a prefix or an expiry, which "
                     "`apm2 capability list` shows: %s",
                     error.message);

    for (uint32_t i = 0; i < file->grants.n; i++)
        note_differences(&file->grants.list[i], plan->left_out[i]);
    if (file->ends_ms != 0 && !has_expiry)
        tell_note("note: the caller expires with its parent capability, in %llu h",
                  (unsigned long long)(minus_u64(file->ends_ms, clock_wall_ms()) + 1800000) /
                      3600000);
}

/* The file is tried first, so that a wrong path adds no caller. */
static enum apm_err try_voter_file(const char *path, struct command_error *error)
{
    const enum apm_err err = new_file_write(path, span_of("", 0), 0644);
    if (err != APM_OK)
        return command_fail(error, APM_ERR_BAD_INPUT, "--voter: cannot create %s: %s", path,
                            err == APM_ERR_BUSY ? "it exists" : file_write_err_text(err));
    new_file_undo(path);
    return APM_OK;
}

enum apm_err caller_add(const struct caller_folder *folder,
                        const struct caller_add_request *request, struct caller_file *file,
                        char ret_token[CALLER_TOKEN_BYTES], struct command_error *ret_error)
{
    struct grant_plan plan = request->plan;

    if ((request->voter_file != nullptr &&
         try_voter_file(request->voter_file, ret_error) != APM_OK) ||
        credential_new(&request->credential, file, ret_token, ret_error) != APM_OK ||
        credential_check_rule(file, file->is_voter, ret_error) != APM_OK)
        return ret_error->err;
    if (request->parent != nullptr)
        (void)json_object_set_new(request->terms, "from", json_string(request->parent));
    if (file->oidc.issuer[0] != 0)
        file->added_ms = caller_rivals_next_ms(folder);
    fit(folder->target, request, file, &plan);
    file->grants = plan.grants;
    if (caller_rights_add(folder, file, request->terms, ret_error) != APM_OK)
        return ret_error->err;
    review(json_u64(request->terms, "ttl_ms") != 0, folder, file, &plan);
    if (file->oidc.issuer[0] != 0)
        caller_rivals_note(folder, file->name);
    return APM_OK;
}

enum apm_err caller_add_voter_file(const struct caller_folder *folder, const char *name,
                                   const char *path, struct command_error *ret_error)
{
    char pem[PEM_SHORT_BYTES_MAX];
    struct apm2_key *pair = nullptr;
    struct key key;

    if (caller_folder_read_key(folder, name, &pair, ret_error) != APM_OK)
        return ret_error->err;
    memcpy(key.b, apm2_key_public(pair), sizeof(key.b));
    apm2_key_close(&pair);
    const enum apm_err err =
        new_file_write(path, span_of(pem, key_text_write_public(&key, pem)), 0644);
    if (err != APM_OK)
        (void)command_fail(ret_error, err,
                           "cannot write %s: %s; `apm2 gateway list --json` has the key", path,
                           file_write_err_text(err));
    else
        tell_note("note: list %s as an approver; this gateway can then vote as %s, so "
                  "give it fewer approvers than a policy needs",
                  path, name);
    return err;
}
