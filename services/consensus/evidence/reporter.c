#include "services/consensus/evidence/reporter.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/platform/service/sibling.h"

#define MONITOR "apm2-byzantine-monitor"
constexpr unsigned RESEND_MS = 1000;
constexpr unsigned HELLO_MS = 2000;
#define ANSWER_BYTES_MAX (16u * KIB)

struct reporter {
    struct reporter_config config;
    struct loop *loop;
    struct sibling_client *monitor;
    struct report_queue *queue;
    uint64_t source; /* of this start */
    uint64_t number;
    uint8_t *frame;    /* the report under way */
    size_t frame_size; /* 0: none */
    uint64_t sent_ms;
};

static void send(struct reporter *reporter, struct span bytes, uint64_t now_ms)
{
    /* The monitor does not run: try again later. */
    (void)sibling_send(reporter->monitor, bytes);
    reporter->sent_ms = now_ms;
}

static void send_frame(struct reporter *reporter, uint64_t now_ms)
{
    send(reporter, span_of(reporter->frame, reporter->frame_size), now_ms);
}

static void send_next(struct reporter *reporter, uint64_t now_ms)
{
    reporter->frame_size =
        report_queue_take(reporter->queue, reporter->source, reporter->number + 1, reporter->frame);
    if (reporter->frame_size == 0)
        return;
    reporter->number++;
    send_frame(reporter, now_ms);
}

/* The number of the last one: nothing new. */
static void say_hello(struct reporter *reporter, uint64_t now_ms)
{
    uint8_t bytes[64];
    const struct wire_report hello = {.source = reporter->source, .number = reporter->number};

    if (now_ms < reporter->sent_ms + HELLO_MS)
        return;
    size_t size = wire_encode(WIRE_report, &hello, bytes, sizeof(bytes));
    send(reporter, span_of(bytes, size), now_ms);
}

static void on_ack(struct reporter *reporter, struct span bytes)
{
    struct wire_report_ack ack;

    if (wire_decode_as(WIRE_report_ack, bytes, &ack) != WIRE_OK || ack.source != reporter->source ||
        ack.number != reporter->number)
        return; /* of an earlier one */
    reporter->frame_size = 0;
}

static void on_heard(struct reporter *reporter, const struct wire_heard *heard)
{
    size_t cursor = 0;
    struct span message;

    while (blobs_next(&heard->messages, &cursor, &message))
        reporter->config.heard(reporter->config.context, message);
}

static void on_answer(void *arg, struct span bytes)
{
    struct reporter *reporter = arg;
    struct wire_heard heard;

    if (bytes.size > ANSWER_BYTES_MAX)
        return;
    if (wire_decode_as(WIRE_heard, bytes, &heard) == WIRE_OK)
        on_heard(reporter, &heard);
    else
        on_ack(reporter, bytes);
}

static void turn(void *arg, uint64_t now_ms)
{
    struct reporter *reporter = arg;

    if (reporter->frame_size == 0)
        send_next(reporter, now_ms);
    if (reporter->frame_size == 0)
        say_hello(reporter, now_ms);
    else if (now_ms >= reporter->sent_ms + RESEND_MS)
        send_frame(reporter, now_ms);
}

static uint64_t deadline_ms(void *arg)
{
    const struct reporter *reporter = arg;

    if (reporter->frame_size > 0)
        return reporter->sent_ms + RESEND_MS;
    return report_queue_n(reporter->queue) > 0 ? 0 : reporter->sent_ms + HELLO_MS;
}

static enum apm_err connect_monitor(struct reporter *reporter, const char *run_dir)
{
    char path[ADMIN_PATH_MAX + 1];
    const struct sibling_config config = {
        .zmq = reporter->config.zmq,
        .loop = reporter->loop,
        .path = path,
        .queue_max = 2,
        .reconnect_ms = 200,
        .received = on_answer,
        .arg = reporter,
    };
    enum apm_err err = admin_path(run_dir, MONITOR, path);

    return err == APM_OK ? sibling_open(&config, &reporter->monitor) : err;
}

enum apm_err reporter_start(const struct reporter_config *config, struct reporter **ret_reporter)
{
    struct reporter *reporter = mem_new(1, sizeof(*reporter));
    reporter->config = *config;
    reporter->loop = config->loop;
    enum apm_err err = connect_monitor(reporter, config->run_dir);
    if (err != APM_OK) {
        free(reporter);
        return err;
    }
    reporter->queue = report_queue_new(config->n_peers);
    reporter->frame = mem_new(REPORT_BYTES_MAX, 1);
    randombytes_buf(&reporter->source, sizeof(reporter->source));
    reporter->source &= INT64_MAX; /* a bigint there */
    loop_add_hook(config->loop, (struct loop_hook){turn, deadline_ms, reporter});
    *ret_reporter = reporter;
    return APM_OK;
}

void reporter_destroy(struct reporter **reporter)
{
    if (*reporter == nullptr)
        return;
    loop_remove_hook((*reporter)->loop, *reporter);
    sibling_close(&(*reporter)->monitor);
    report_queue_destroy(&(*reporter)->queue);
    free((*reporter)->frame);
    free(*reporter);
    *reporter = nullptr;
}

struct report_queue *reporter_queue(struct reporter *reporter)
{
    return reporter->queue;
}
