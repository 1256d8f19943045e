#include "services/cli/front/schema_text.h"

#include <stdio.h>

#include "common/platform/schema/definition_diff.h"
#include "common/pure/base/hash.h"
#include "services/cli/output/output_json.h"

void schema_print_approved(const struct invocation *invocation, const struct schema_change *change)
{
    const struct hash digest = definition_digest(definition_bytes(change->wanted));
    json_t *changes = definition_diff(change->present, change->wanted);
    json_t *json = json_pack("{s:s, s:s, s:s, s:o}", "prefix", change->prefix, "digest",
                             hash_to_text(&digest).text, "replaces",
                             hash_to_text(&change->row.digest).text, "changes", changes);
    struct buf text;

    buf_init(&text, JSON_BYTES_MAX);
    definition_diff_text(changes, &text);
    if (say_is_json(invocation))
        output_json(json);
    else
        (void)printf("%sapproved as the next version of %s, digest %s\n"
                     "it can be registered once %u approvers%s have done this\n",
                     buf_str(&text), change->prefix, hash_to_text(&digest).text,
                     definition_approvers(change->present).need, schema_change_groups_note(change));
    buf_release(&text);
    json_decref(json);
}
