#include "services/consensus/clients/reply_batches.h"

#include "common/pure/wire/wire.h"
#include "tests/support/unit.h"

#define CONNECTIONS (2 * REPLY_BATCHES_OPEN_MAX + 1)

/* A reply begins with its number among those of its connection. */
static struct {
    struct reply_batches *batches;
    uint32_t n_added[CONNECTIONS], n_arrived[CONNECTIONS];
    uint32_t n_frames;
} rig;

static void arrive(const struct client_listener_route *route, struct span reply)
{
    uint32_t number;

    memcpy(&number, reply.data, sizeof(number));
    ck_assert_uint_eq(number, rig.n_arrived[route->connection]++);
}

static void receive(void *, const struct client_listener_route *route, struct span frame,
                    uint32_t n)
{
    struct wire_batch batch;
    struct span reply;

    rig.n_frames++;
    if (wire_decode_as(WIRE_batch, frame, &batch) != WIRE_OK) {
        ck_assert_uint_gt(frame.size, BATCH_BYTES_MAX - 5);
        arrive(route, frame);
        return;
    }
    ck_assert_uint_eq(batch.messages.n, n);
    ck_assert_uint_le(batch.messages.raw.size, BATCH_BYTES_MAX);
    for (size_t cursor = 0; blobs_next(&batch.messages, &cursor, &reply);)
        arrive(route, reply);
}

static void begin(void)
{
    memset(&rig, 0, sizeof(rig));
    rig.batches = reply_batches_new((struct reply_sender){receive, nullptr});
}

static void end(void)
{
    reply_batches_destroy(&rig.batches);
}

static void add(uint32_t connection, size_t size)
{
    static uint8_t reply[2 * BATCH_BYTES_MAX];
    const struct client_listener_route route = {.connection = connection, .size = 5};

    memcpy(reply, &rig.n_added[connection], sizeof(uint32_t));
    rig.n_added[connection]++;
    reply_batches_add(rig.batches, &route, span_of(reply, size));
}

START_TEST(replies_wait_for_the_flush_and_share_frames)
{
    for (uint32_t i = 0; i < 2 * BATCH_MESSAGES_MAX; i++)
        add(i % 2, 100);
    ck_assert_uint_eq(rig.n_frames, 0);
    add(0, 100);
    ck_assert_uint_eq(rig.n_frames, 1);
    ck_assert(!reply_batches_are_empty(rig.batches));
    reply_batches_flush(rig.batches);
    ck_assert_uint_eq(rig.n_frames, 3);
    ck_assert(reply_batches_are_empty(rig.batches));
    ck_assert_mem_eq(rig.n_arrived, rig.n_added, sizeof(rig.n_added));
}
END_TEST

START_TEST(each_connection_gets_all_its_replies_in_order)
{
    static const size_t sizes[] = {
        4, 300, 20000, BATCH_BYTES_MAX - 5, BATCH_BYTES_MAX - 4, 2 * BATCH_BYTES_MAX, 60};

    for (uint32_t i = 0; i < 3000; i++) {
        add(i / 3 * 7 % CONNECTIONS, sizes[i % N_ELEMENTS(sizes)]);
        if (i % 500 == 0)
            reply_batches_flush(rig.batches);
    }
    reply_batches_flush(rig.batches);
    ck_assert_mem_eq(rig.n_arrived, rig.n_added, sizeof(rig.n_added));
}
END_TEST

UNIT_MAIN("reply_batches", begin, end, {
    tcase_add_test(tc, replies_wait_for_the_flush_and_share_frames);
    tcase_add_test(tc, each_connection_gets_all_its_replies_in_order);
})
