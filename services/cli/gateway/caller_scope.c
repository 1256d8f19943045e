#include "services/cli/gateway/caller_scope.h"

#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/reading.h"
#include "services/cli/ops/submit/submit_event.h"

static bool can_be_parent(const struct invocation *invocation, const struct caller_file *file,
                          const json_t *row)
{
    const char *parent = invocation->option[OPTION_parent];
    const struct span rights = span_of_text(json_text(row, "rights"));

    if (strcmp(json_text(row, "state"), "live") != 0 ||
        (file->allows_login && !rights_text_covers(rights, span_of_text(GRANT_LOGIN_RIGHT))))
        return false;
    return parent != nullptr ? strcmp(parent, json_text(row, "id")) == 0
                             : rights_text_covers(rights, span_of_text("capability/grant"));
}

static json_t *find_parents(const struct invocation *invocation, const struct caller_file *file,
                            const struct apm2_key *key)
{
    json_t *args = json_pack("{s:s}", "namespace", file->space), *held = json_array(),
           *page = nullptr;
    json_t *signer = json_of_hex(apm2_key_public(key), sizeof(struct key));
    struct reading reading = {&invocation->target, {nullptr, "capabilities", args}, .key = key};
    struct command_error ignored = {0};

    for (bool has_more = true; has_more && reading_next(&reading, &page, &ignored) == APM_OK;) {
        const json_t *rows = json_object_get(page, "capabilities");
        for (size_t i = 0; i < json_array_size(rows); i++) {
            json_t *row = json_array_get(rows, i);
            if (json_equal(json_object_get(row, "subject"), signer) &&
                can_be_parent(invocation, file, row))
                (void)json_array_append(held, row);
        }
        has_more = json_object_set(args, "cursor", json_object_get(page, "next")) == 0;
        json_decref(page);
    }
    reading_end(&reading, nullptr);
    json_decref(signer);
    json_decref(args);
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

void caller_scope_fit(const struct invocation *invocation, const struct caller_file *file,
                      struct grant_plan *plan)
{
    const bool needs_place = file->is_voter && !has_option(invocation, OPTION_prefix) &&
                             caller_grant_is_voters_place(&plan->grants.list[0]);
    struct submitter submitter;
    const bool may_narrow = plan->grants.n > 1 || strchr(plan->optional[0], '*') != nullptr;

    if ((!may_narrow && !needs_place) ||
        submitter_prepare(&invocation->target, (struct session_terms){}, &submitter,
                          &(struct command_error){0}) != APM_OK)
        return;
    json_t *held = find_parents(invocation, file, submitter.key);
    if (needs_place)
        place_voter(&plan->grants.list[0], held);
    else
        grant_plan_narrow(plan, held);
    json_decref(held);
}

static void note_differences(const struct caller_grant *grant, const char *left_out)
{
    if (left_out[0] != 0)
        (void)fprintf(stderr,
                      "apm2: note: the prefix \"%s\" does not get %s, which your key cannot grant "
                      "there\n",
                      grant->prefix, left_out);
    if (grant->inherited_prefix[0] != 0)
        (void)fprintf(stderr,
                      "apm2: note: --all has given rights only below \"%s\", the prefix of "
                      "the parent capability; for several prefixes, use --and-prefix\n",
                      grant->inherited_prefix);
}

void caller_scope_review(const struct caller_folder *folder, struct caller_file *file,
                         const struct grant_plan *plan)
{
    const struct invocation *invocation = folder->invocation;
    struct command_error error = {0};

    if (caller_folder_learn(folder, file, &error) != APM_OK)
        (void)fprintf(stderr,
                      "apm2: warning: the caller may have inherited a prefix or an expiry, which "
                      "`apm2 capability list` shows: %s\n",
                      error.message);
    if (say_is_json(invocation))
        return;
    for (uint32_t i = 0; i < file->grants.n; i++)
        note_differences(&file->grants.list[i], plan->left_out[i]);
    if (file->ends_ms != 0 && !has_option(invocation, OPTION_ttl))
        (void)fprintf(
            stderr, "apm2: note: the caller expires with its parent capability, in %llu h\n",
            (unsigned long long)(minus_u64(file->ends_ms, clock_wall_ms()) + 1800000) / 3600000);
}
