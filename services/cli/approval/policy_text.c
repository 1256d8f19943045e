#include "services/cli/approval/policy_text.h"

#include <stdio.h>

#include "common/platform/schema/definition_diff.h"
#include "common/pure/base/limits.h"
#include "common/pure/base/quantity.h"
#include "services/cli/cluster/key_names.h"
#include "services/cli/output/output_text.h"

void policy_print_change(const json_t *policy, const json_t *change)
{
    const json_t *consents = json_object_get(change, "consents"),
                 *breaks = json_object_get(change, "breaks");
    struct buf text;

    (void)printf("pending change %s: %zu of %llu consents\n", json_text(change, "digest"),
                 json_array_size(consents), (unsigned long long)json_u64(policy, "need"));
    if (json_object_get(change, "proposer") != NULL)
        (void)printf("proposed by %s\n", key_label_of(json_object_get(change, "proposer")).text);
    for (size_t i = 0; i < json_array_size(consents); i++)
        (void)printf("consent of %s\n", key_label_of(json_array_get(consents, i)).text);
    buf_init(&text, 64 * MIB);
    definition_diff_text(json_object_get(change, "changes"), &text);
    (void)fputs(breaks != NULL ? buf_str(&text)
                               : "its content is shown once somebody asks for this change\n",
                stdout);
    buf_release(&text);
    for (size_t i = 0; i < json_array_size(breaks); i++)
        (void)printf("breaks %s\n", json_string_value(json_array_get(breaks, i)));
}

void policy_print(const json_t *policy)
{
    const json_t *keys = json_object_get(policy, "approvers");
    const uint64_t ms = json_u64(policy, "expires_after_ms");
    const struct unit *unit = duration_units;

    while (ms % unit->factor != 0)
        unit++;
    (void)printf("%s in %s, version %llu: %llu of %zu approvers, within %llu%s%s\n",
                 json_text(policy, "policy"), json_text(policy, "namespace"),
                 (unsigned long long)json_u64(policy, "version"),
                 (unsigned long long)json_u64(policy, "need"), json_array_size(keys),
                 (unsigned long long)(ms / unit->factor), unit->name,
                 json_flag(policy, "retired") ? "; retired" : "");
    for (size_t i = 0; i < json_array_size(keys); i++) {
        const json_t *voter = json_array_get(json_object_get(policy, "voters"), i);
        const char *capability = json_text(voter, "capability");
        (void)printf(
            "  %s%s%s%s\n",
            key_label(json_string_value(json_array_get(keys, i)), json_object_get(voter, "name"))
                .text,
            json_flag(voter, "revoked") ? " [revoked]" : "",
            capability[0] != 0 ? ", capability " : "", capability);
    }
    for (size_t i = 0; i < json_array_size(json_object_get(policy, "pending")); i++)
        policy_print_change(policy, json_array_get(json_object_get(policy, "pending"), i));
}
