#include "common/platform/service/admin_view.h"

#include <string.h>

#include "common/platform/os/log.h"
#include "common/pure/event/event.h"
#include "common/pure/feed/feed_share.h"
#include "common/pure/governance/notice.h"

#define CONSENSUS "apm2-consensus"
#define ANTI_ENTROPY "apm2-anti-entropy"

static const struct {
    const char *service; /* nullptr: every service */
    const char *verb;
} open_queries[] = {
    {nullptr, "service"},      {nullptr, "metrics"},
    {CONSENSUS, "status"},     {CONSENSUS, "validators"},
    {CONSENSUS, "why"},        {CONSENSUS, "votes"},
    {CONSENSUS, "trace"},      {CONSENSUS, "states"},
    {CONSENSUS, "parameters"}, {CONSENSUS, "namespaces"},
    {CONSENSUS, "judge_card"}, {CONSENSUS, "block_time"},
    {ANTI_ENTROPY, "status"},  {"apm2-metrics-exporter", "overview"},
};

void admin_view_path(char path[ADMIN_PATH_MAX + 1])
{
    memcpy(strrchr(path, '.'), ".view", sizeof(".view"));
}

static bool is_open_query(const char *service, struct span verb)
{
    for (size_t i = 0; i < N_ELEMENTS(open_queries); i++) {
        const char *only = open_queries[i].service;
        if (span_eq(verb, log_text(open_queries[i].verb)) &&
            (only == nullptr || strcmp(only, service) == 0))
            return true;
    }
    return false;
}

static bool lists_proposals(const struct wire_observe_list *list)
{
    return notice_is_kind(list->kind) && (span_eq(list->space, log_text(NAMESPACE_KERNEL)) ||
                                          span_eq(list->space, log_text(FEEDS_GOVERNANCE)));
}

bool admin_view_allows(const char *service, const struct wire_message *message)
{
    if (message->id == WIRE_query)
        return is_open_query(service, message->query.verb);
    return message->id == WIRE_observe_list && strcmp(service, ANTI_ENTROPY) == 0 &&
           lists_proposals(&message->observe_list);
}
