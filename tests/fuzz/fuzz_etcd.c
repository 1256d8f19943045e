/* A connection's first bytes, and etcd's requests as protobuf and as JSON. A transaction goes on to
 * the edits that validators would get. */
#include "services/gateway/etcd/plan/etcd_edits.h"
#include "services/gateway/etcd/message/etcd_json.h"
#include "services/gateway/server/protocol.h"
#include "tests/fuzz/fuzz.h"

static void compile(struct etcd_arena *arena, const ProtobufCMessage *message)
{
    static const struct etcd_store empty;
    static uint8_t bytes[LARGE_EVENT_BYTES_MAX];
    const struct key_space space = key_space_of((const char *[]){"p/", "q/"}, 2, "p/");
    struct etcd_parser parser = {.arena = arena, .prefix = "p/", .space = &space};
    const struct etcd_op *op = message != nullptr ? etcd_parse(&parser, message) : nullptr;
    struct writer writer = writer_of(bytes, sizeof(bytes));
    UNCLEARED struct object_edits edits;

    if (op != nullptr &&
        etcd_edits_of_request(&parser, op, &(struct etcd_guess){.store = &empty}, &edits)) {
        object_edits_write(&edits, &writer);
        MUST(object_edits_decode(span_of(bytes, writer.size), OBJECT_EDITS_MAX, &edits) == nullptr);
    }
    etcd_arena_release(arena);
}

static void run(struct span input)
{
    struct etcd_arena arena = {.blocks = nullptr};
    json_t *list = etcd_json_split(&arena, input, 1);

    compile(&arena,
            etcd_json_read(&arena, &etcd__txn_request__descriptor, json_array_get(list, 0)));
    (void)etcd_json_read(&arena, &etcd__watch_request__descriptor, json_array_get(list, 0));
    json_decref(list);
    etcd_arena_release(&arena);
    compile(&arena, etcd_message_unpack(&arena, &etcd__txn_request__descriptor, input));
    (void)etcd_message_unpack(&arena, &etcd__watch_request__descriptor, input);
    etcd_arena_release(&arena);
    (void)protocol_of(input, false);
    (void)protocol_of(input, true);
}

const struct fuzz_target fuzz_target = {
    .run = run, .heap_base = (size_t)6 * MIB, .heap_per_byte = 128};
