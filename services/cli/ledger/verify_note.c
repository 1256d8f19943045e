#include "services/cli/ledger/verify_note.h"

#include "services/cli/ops/cluster/ask.h"

constexpr unsigned ASK_MS = 2000;

void verify_note(const struct cluster_node *node, bool is_damaged, uint64_t height)
{
    json_t *answer = nullptr;
    json_t *args = json_pack("{s:b,s:I}", "damaged", is_damaged, "height", (json_int_t)height);
    const struct question question = {.verb = "verified", .args = args, .timeout_ms = ASK_MS};
    struct command_error ignored = {0};

    if (ask_one(node, &question, &answer, &ignored) == APM_OK)
        json_decref(answer);
    json_decref(args);
}
