#include "services/cli/front/policy_text.h"

#include <stdio.h>
#include <string.h>

#include "common/platform/schema/definition_diff.h"
#include "common/pure/base/limits.h"
#include "common/pure/base/quantity.h"
#include "services/cli/ops/cluster/key_names.h"
#include "services/cli/output/output_text.h"

void policy_print_change(const json_t *policy, const json_t *change)
{
    const json_t *consents = json_object_get(change, "consents"),
                 *breaks = json_object_get(change, "breaks");
    struct buf text;

    (void)printf("pending change %s: %zu of %llu consents\n", json_text(change, "digest"),
                 policy_count_groups(consents), (unsigned long long)json_u64(policy, "need"));
    if (json_object_get(change, "proposer") != nullptr)
        (void)printf("proposed by %s\n", key_label_of(json_object_get(change, "proposer")).text);
    for (size_t i = 0; i < json_array_size(consents); i++)
        (void)printf("consent of %s\n", key_label_of(json_array_get(consents, i)).text);
    buf_init(&text, 64 * MIB);
    definition_diff_text(json_object_get(change, "changes"), &text);
    (void)fputs(breaks != nullptr ? buf_str(&text)
                                  : "its content is shown once somebody asks for this change\n",
                stdout);
    buf_release(&text);
    for (size_t i = 0; i < json_array_size(breaks); i++)
        (void)printf("breaks %s\n", json_string_value(json_array_get(breaks, i)));
}

static void print_if_given(const char *lead, const json_t *voter, const char *member)
{
    if (json_object_get(voter, member) != nullptr)
        (void)printf("%s%s", lead, json_text(voter, member));
}

/* `voter` is nullptr if only the definition could be read. */
static void print_voter(const char *key, const json_t *voter)
{
    (void)printf("  %s%s", voter != nullptr ? key_label_of(voter).text : key,
                 json_flag(voter, "revoked") ? " [revoked]" : "");
    print_if_given(", group ", voter, "group");
    if (strcmp(policy_current_key(voter), key) != 0)
        print_if_given(", now ", voter, "current_key");
    print_if_given(", capability ", voter, "capability");
    (void)printf("\n");
}

void policy_print(const json_t *policy)
{
    const json_t *keys = json_object_get(policy, "approvers");
    const size_t n_groups = json_object_size(json_object_get(policy, "groups"));
    const uint64_t ms = json_u64(policy, "expires_after_ms");
    const struct unit *unit = duration_units;

    while (ms % unit->factor != 0)
        unit++;
    (void)printf(
        "%s in %s, version %llu: %llu of %zu %s, within %llu%s%s%s\n", json_text(policy, "policy"),
        json_text(policy, "namespace"), (unsigned long long)json_u64(policy, "version"),
        (unsigned long long)json_u64(policy, "need"),
        n_groups > 0 ? n_groups : json_array_size(keys), n_groups > 0 ? "groups" : "approvers",
        (unsigned long long)(ms / unit->factor), unit->name,
        json_is_false(json_object_get(policy, "own_member"))
            ? "; no vote for the requester's member"
            : "",
        json_flag(policy, "retired") ? "; retired" : "");
    for (size_t i = 0; i < json_array_size(keys); i++)
        print_voter(json_string_value(json_array_get(keys, i)),
                    json_array_get(json_object_get(policy, "voters"), i));
    for (size_t i = 0; i < json_array_size(json_object_get(policy, "pending")); i++)
        policy_print_change(policy, json_array_get(json_object_get(policy, "pending"), i));
}
