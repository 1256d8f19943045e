#include "services/consensus/replica/replica_state.h"

#include "services/consensus/replica/replica_parts.h"

#define MAGIC "apm2/saved-state/1"

static void magic_codec(struct codec *codec)
{
    char magic[] = MAGIC;

    codec_bytes(codec, magic, sizeof(magic));
    (void)codec_expect(codec, memcmp(magic, MAGIC, sizeof(magic)) == 0,
                       "it is no saved state, or one of a newer program");
}

static void header_codec(struct codec *codec, struct wire_header *header)
{
    uint8_t bytes[HEADER_BYTES_MAX];
    uint32_t size = codec_loads(codec) ? 0 : (uint32_t)header_encode(header, bytes);

    codec_text(codec, bytes, &size, sizeof(bytes));
    if (codec_loads(codec))
        (void)codec_expect(codec,
                           wire_decode_as(WIRE_header, span_of(bytes, size), header) == WIRE_OK,
                           "the header of its block is malformed");
}

/* A card without an id is none, and has no bytes. */
static void card_codec(struct codec *codec, struct card *card)
{
    uint8_t bytes[CARD_BYTES_MAX];
    uint32_t size = card->id[0] == '\0' ? 0 : (uint32_t)card_to_record(card, bytes);

    codec_text(codec, bytes, &size, sizeof(bytes));
    if (codec_loads(codec) && size > 0)
        (void)codec_expect(codec, card_from_record(span_of(bytes, size), card),
                           "a former card of a validator is malformed");
}

/* Without `version`, which counts from the start of a process. */
static void former_codec(struct codec *codec, struct former_cards *former)
{
    struct feed_keys *keys = &former->feed_keys;

    codec_u32(codec, &former->n);
    for (uint32_t i = 0; i < former->n && i < N_ELEMENTS(former->list); i++) {
        card_codec(codec, &former->list[i].now);
        card_codec(codec, &former->list[i].before);
    }
    codec_count(codec, &keys->n, FEED_KEYS_MAX);
    for (uint32_t i = 0; i < keys->n; i++) {
        codec_string(codec, keys->list[i].author, sizeof(keys->list[i].author));
        codec_key(codec, &keys->list[i].key);
    }
}

/* All that the replica keeps beside the execution. */
static void own_codec(struct codec *codec, struct replica *replica)
{
    magic_codec(codec);
    header_codec(codec, &replica->header);
    codec_u64(codec, &replica->counts.n_blocks);
    codec_u64(codec, &replica->counts.n_applied);
    codec_u64(codec, &replica->counts.n_rejected);
    codec_u64(codec, &replica->work);
    codec_u64(codec, &replica->recovered_epoch);
    uint64_t height = replica->header.height;
    (void)codec_expect(codec, height > 0, "it is of no block");
    for (uint32_t back = 0; back < REPLICA_ROOTS && back < height; back++)
        codec_hash(codec, &replica->roots[(height - back) % REPLICA_ROOTS]);
    former_codec(codec, &replica->former);
}

bool replica_save(const struct replica *replica, const struct codec_sink *sink)
{
    struct codec codec = {.sink = sink};

    /* A saving codec changes nothing. */
    own_codec(&codec, (struct replica *)(uintptr_t)replica);
    execution_save(replica->execution, &codec);
    return codec_end(&codec) == nullptr;
}

const char *replica_restore(void *arena, const struct replica_config *config,
                            const struct codec_source *source, struct replica **ret_replica)
{
    struct codec codec = {.source = source};
    void *rest;
    struct replica *replica = replica_place(arena, config, &rest);

    own_codec(&codec, replica);
    replica->execution = execution_load(rest, execution_size(&config->genesis->limits),
                                        config->genesis, &config->seed, &codec);
    if (codec_end(&codec) != nullptr)
        return codec.fault;

    uint64_t height = replica->header.height;
    const struct hash root = replica_state_root(replica);
    if (replica_height(replica) != height ||
        !hash_eq(&root, &replica->roots[height % REPLICA_ROOTS]))
        return "its content does not match the height or the state root that it names";
    *ret_replica = replica;
    return nullptr;
}

bool replica_save_debts(const struct replica *replica, const struct codec_sink *sink)
{
    struct codec codec = {.sink = sink};
    struct debt_item item;
    uint8_t bytes[DEBT_ITEM_BYTES];

    for (uint32_t cursor = 0;
         debts_next(replica->debts, replica->running.made_ms, &cursor, &item);) {
        debt_item_encode(&item, bytes);
        codec_bytes(&codec, bytes, sizeof(bytes));
    }
    return codec_end(&codec) == nullptr;
}

bool replica_restore_debts(struct replica *replica, struct span items, int64_t made_ms)
{
    if (items.size % DEBT_ITEM_BYTES != 0 || items.size / DEBT_ITEM_BYTES > DEBTORS_MAX)
        return false;
    for (size_t at = 0; at < items.size; at += DEBT_ITEM_BYTES) {
        const struct debt_item item = debt_item_decode(items.data + at);
        debts_add(replica->debts, &item, made_ms);
    }
    replica->running.made_ms = made_ms;
    return true;
}
