#include "services/cli/front/closing_report.h"

#include "services/cli/ops/governance/closing.h"
#include "services/cli/output/output_text.h"

static void print_readers(const json_t *readers)
{
    if (json_array_size(readers) > 0)
        (void)fputs(
            "These keys have read beyond their prefixes, which the new rules refuse. If a key "
            "is to go on, give it its grant first:\n",
            stderr);
    for (size_t i = 0; i < json_array_size(readers); i++) {
        const json_t *reader = json_array_get(readers, i);
        const char *prefix = json_text(reader, "prefix");
        (void)fprintf(stderr, "  %.12s has read %s in %s\n      %s\n", json_text(reader, "key"),
                      prefix[0] != 0 ? prefix : "names of all kinds",
                      json_text(reader, "namespace"), json_text(reader, "needs"));
    }
}

static void print_voters(const json_t *voters)
{
    if (json_array_size(voters) > 0)
        (void)fputs(
            "These voters' keys can read more than their policies, also under the new rules. "
            "Narrow each:\n",
            stderr);
    for (size_t i = 0; i < json_array_size(voters); i++)
        (void)fprintf(stderr, "      %s\n", json_text(json_array_get(voters, i), "needs"));
}

size_t closing_print(const struct invocation *invocation, uint64_t next_rules)
{
    json_t *survey =
        say_is_json(invocation) ? nullptr : closing_survey(&invocation->target, next_rules);

    if (survey == nullptr)
        return 0;
    const json_t *unheard = json_object_get(survey, "nodes_not_heard");
    const size_t n = json_array_size(json_object_get(survey, "readers"));
    (void)fflush(stdout);
    print_readers(json_object_get(survey, "readers"));
    if (n == 0)
        (void)fputs("No key is known to have read beyond its prefixes since the nodes' upgrade.\n",
                    stderr);
    for (size_t i = 0; i < json_array_size(unheard); i++)
        (void)fprintf(stderr, "%s%s", i == 0 ? "This lacks reads at " : ", ",
                      json_string_value(json_array_get(unheard, i)));
    if (json_array_size(unheard) > 0)
        (void)fputs(". Each operator sees those of its own node when it approves.\n", stderr);
    print_voters(json_object_get(survey, "voters"));
    const size_t n_voters = json_array_size(json_object_get(survey, "voters"));
    json_decref(survey);
    return n + n_voters;
}
