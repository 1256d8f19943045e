#include "services/gateway/native/local_board.h"

#include <time.h>

#include "common/platform/governance/board_load.h"
#include "common/platform/governance/change.h"
#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/service/admin_ask.h"
#include "common/platform/service/cluster_files.h"
#include "common/platform/service/observation_json.h"
#include "common/pure/base/hash.h"

#define CONSENSUS "apm2-consensus"
#define ANTI_ENTROPY "apm2-anti-entropy"
/* The longest wait for one answer while other nodes remain to be asked. */
constexpr unsigned NEXT_AFTER_MS = 2500;
/* A node's services restart within this time when the validators change. */
constexpr unsigned RESTART_MS = 5000;
constexpr unsigned PAUSE_MS = 200;

struct asker {
    const struct cluster_node *node;
    bool is_last_node;
    uint64_t deadline_ms;
    struct error_detail *detail;
};

static uint64_t timeout_ms_of(const struct asker *asker)
{
    uint64_t now_ms = clock_mono_ms();
    uint64_t left_ms = asker->deadline_ms > now_ms ? asker->deadline_ms - now_ms : 0;

    return asker->is_last_node || left_ms < NEXT_AFTER_MS ? left_ms : NEXT_AFTER_MS;
}

static enum apm_err fail(const struct asker *asker, const char *service, enum apm_err err,
                         const char *message)
{
    return explain(asker->detail, err, "%s: %s in %s: %s", asker->node->name, service,
                   asker->node->run_dir, message[0] != 0 ? message : apm_err_text(err));
}

static enum apm_err ask(const struct asker *asker, const char *verb, const char *args_json,
                        json_t **ret_body)
{
    const struct admin_question question = {asker->node->run_dir, CONSENSUS, verb, args_json,
                                            timeout_ms_of(asker)};
    struct buf text;

    buf_init(&text, JSON_BYTES_MAX + KIB);
    enum apm_err err = admin_ask(&question, &text);
    json_t *body = json_loadb(buf_str(&text), text.size, JSON_ALLOW_NUL, nullptr);
    if (err != APM_OK)
        err = fail(asker, CONSENSUS, err, json_text(body, "message"));
    else if (body == nullptr)
        err = fail(asker, CONSENSUS, APM_ERR_FAILED, "the reply is not JSON");
    else
        *ret_body = json_incref(body);
    json_decref(body);
    buf_release(&text);
    return err;
}

static enum apm_err ask_loaded(void *context, const char *verb, json_t **ret_body)
{
    return ask(context, verb, "{\"loaded\":true}", ret_body);
}

static json_t *try_ask(void *context, const char *verb, const json_t *args)
{
    char *text = json_dumps(args, JSON_COMPACT);
    json_t *body = nullptr;

    (void)ask(context, verb, text, &body);
    free(text);
    return body;
}

/* Moves the list on. Its limit becomes 0 after the last page. */
static enum apm_err take_page(struct span frame, struct wire_observe_list *list, json_t *all)
{
    struct wire_observe_page page;
    struct observation_record observed;
    struct span item;
    size_t cursor = 0;

    if (wire_decode_as(WIRE_observe_page, frame, &page) != WIRE_OK)
        return APM_ERR_FAILED;
    while (blobs_next(&page.records, &cursor, &item))
        if (observation_record_decode(item, &observed))
            (void)json_array_append_new(all, observation_to_json(&observed));
    list->after = page.next;
    list->limit -= page.is_end == 0 && page.records.n < list->limit ? page.records.n : list->limit;
    return admin_err_named(page.error);
}

static enum apm_err list_records(void *context, struct wire_observe_list *list, json_t *all)
{
    const struct asker *asker = context;
    enum apm_err err = APM_OK;
    uint8_t request[KIB];
    struct buf frame;

    buf_init(&frame, FRAME_BYTES_MAX);
    while (err == APM_OK && list->limit > 0) {
        size_t size = wire_encode(WIRE_observe_list, list, request, sizeof(request));
        const struct admin_exchange exchange = {asker->node->run_dir, ANTI_ENTROPY,
                                                span_of(request, size), WIRE_observe_page,
                                                timeout_ms_of(asker)};
        buf_clear(&frame);
        err = admin_exchange_once(&exchange, &frame);
        if (err == APM_OK)
            err = take_page(buf_span(&frame), list, all);
    }
    buf_release(&frame);
    return err == APM_OK ? err : fail(asker, ANTI_ENTROPY, err, "");
}

static enum apm_err read_any(const struct cluster *cluster, uint64_t deadline_ms,
                             struct board **ret_board, struct error_detail *detail)
{
    enum apm_err err;
    uint32_t i = 0;

    do {
        struct asker asker = {&cluster->nodes[i], i + 1 == cluster->n, deadline_ms, detail};
        const struct board_source source = {cluster->genesis, &asker, ask_loaded, try_ask,
                                            list_records};
        err = board_load(&source, BOARD_PROPOSALS, ret_board, detail);
        i++;
    } while (err != APM_OK && i < cluster->n && clock_mono_ms() < deadline_ms);
    return err;
}

static enum apm_err find_cluster(const char *name, struct cluster *ret_cluster,
                                 struct error_detail *detail)
{
    char dir[CLUSTER_PATH_MAX];
    struct buf message;

    if (strcmp(name, CLUSTER_HOST) != 0) {
        bool is_context = !cluster_files_is_path(name) && cluster_files_find(name, dir);
        return cluster_files_read(is_context ? dir : name, ret_cluster, detail);
    }
    buf_init(&message, 4u * KIB);
    enum apm_err err = cluster_files_read_host(CLUSTER_HOST_CONFIG, ret_cluster, &message);
    if (err != APM_OK)
        (void)explain(detail, err, "%s", buf_str(&message));
    buf_release(&message);
    return err;
}

static bool may_be_starting(enum apm_err err, uint64_t waited_ms)
{
    bool is_absent =
        err == APM_ERR_UNREACHABLE || err == APM_ERR_CLOSED || err == APM_ERR_DB_UNREACHABLE;

    return err == APM_ERR_NOT_CURRENT || (is_absent && waited_ms < RESTART_MS);
}

static enum apm_err read_board(const char *name, uint64_t deadline_ms, struct board **ret_board,
                               struct error_detail *ret_detail)
{
    const uint64_t began_ms = clock_mono_ms();
    struct cluster cluster;
    enum apm_err err = find_cluster(name, &cluster, ret_detail);

    if (err != APM_OK)
        return err;
    for (;;) {
        err = read_any(&cluster, deadline_ms, ret_board, ret_detail);
        uint64_t next_ms = clock_mono_ms() + PAUSE_MS;
        if (next_ms >= deadline_ms || !may_be_starting(err, next_ms - began_ms))
            return err;
        (void)nanosleep(&(struct timespec){0, PAUSE_MS * 1000000L}, nullptr);
    }
}

static json_t *summary_of(const struct board *board, const struct notice *notice)
{
    const struct proposal *proposal = notice->proposal;
    char change[CHANGE_TEXT_BYTES], support[CHANGE_TEXT_BYTES];

    change_text(proposal, change);
    support_text(proposal, support);
    return json_pack("{s:s, s:s, s:s, s:s, s:s, s:I}", "id", hash_to_text(&proposal->content).text,
                     "state", proposal_state_text(board, notice), "change", change, "support",
                     support, "proposed_by", notice->author, "expires_ms",
                     (json_int_t)proposal->expires_at_ms);
}

json_t *local_board_list(const char *name, uint64_t deadline_ms, struct error_detail *ret_detail)
{
    struct board *board = nullptr;

    if (read_board(name, deadline_ms, &board, ret_detail) != APM_OK)
        return nullptr;
    json_t *proposals = json_array();
    for (uint32_t i = 0; i < board->n; i++)
        (void)json_array_append_new(proposals, summary_of(board, &board->list[i]));
    board_destroy(&board);
    return proposals;
}
