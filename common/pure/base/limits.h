/*
 * limits - every bound of the system, with its name.
 *
 * What the chain depends on stands in genesis too (genesis.h) and may be set
 * lower there, never higher: arrays are sized by the values here.
 */
#ifndef APM2_LIMITS_H
#define APM2_LIMITS_H

#define KIB 1024u
#define MIB (1024u * 1024u)

/* Validators of one epoch. A set of signers is one bit each in a u64. */
#define VALIDATORS_MAX 64u

/* Of these places, as many are for peers that are no validators: candidates, who has just left, and
 * the node itself. So a set has 54 at most. */
#define GUESTS_MAX 10u
#define MEMBERS_MAX (VALIDATORS_MAX - GUESTS_MAX)
/* Approved to become validators, and not yet caught up. */
#define CANDIDATES_MAX 8u

/* Votes go to everybody up to this many validators, to the leader above. */
#define VOTE_FANOUT_ALL_MAX 16u

/* What clients send. */
#define EVENT_BYTES_MAX (64u * KIB)
#define BUNDLE_EVENTS_MAX 1000u
/* Queues and shares count bundles, so none may take much longer to check than another. */
#define BUNDLE_ROTATIONS_MAX 2u
#define BUNDLE_BYTES_MAX (1u * MIB)
/* An ObjectsTransacted may be this large if it is alone in its bundle. */
#define LARGE_EVENT_BYTES_MAX (1792u * KIB)
#define LARGE_BUNDLE_BYTES_MAX (LARGE_EVENT_BYTES_MAX + KIB)
#define BUNDLE_EXPIRY_HEIGHTS_MAX 10000u
#define EVENT_DEPTH_MAX 64u

/* Blocks: the sum of the bundles' bytes, their number, and what their execution costs (cost.h). */
#define BLOCK_BYTES_MAX (4u * MIB)
#define BLOCK_BUNDLES_MAX 1024u
#define BLOCK_COST_MAX 240000u
/* What a block spends besides on work that earlier ones left. */
#define BLOCK_UPKEEP_MAX 10000u

/* Certified or proposed blocks above the committed one that a core holds. */
#define CHAIN_WINDOW 24u

/* State roots of the newest executed heights, for judging a header's prev_state. */
#define EXECUTED_ROOTS 256u

/* Block time: how far ahead of and behind a voter's clock (VOTE 6). */
#define TIME_AHEAD_MAX_MS 5000u
#define TIME_BEHIND_MAX_MS 30000u

/* Wire. */
#define WIRE_DEPTH_MAX 8u
#define FRAME_BYTES_MAX (5u * MIB)
#define ID_BYTES_MAX 64u /* names of nodes, namespaces, event types, keys */
/* Of an actor's question: three names of objects, with every byte escaped. */
#define READ_ARGS_BYTES_MAX (12u * KIB)
#define JSON_BYTES_MAX (1u * MIB)
/* Of an answer that holds a large event or value in hex. */
#define LARGE_JSON_BYTES_MAX (4352u * KIB)

/* A node's card: its address, and the card as an event holds it. */
#define CARD_ADDRESS_MAX 253u
#define CARD_BYTES_MAX 1024u

/* Keys of the T0 set, and the length of the reason that a recovery gives. */
#define T0_KEYS_MAX 16u
#define RECOVERY_REASON_MAX 128u

/* Encoded sizes that a certificate never exceeds at VALIDATORS_MAX. */
#define HEADER_BYTES_MAX 512u
#define QC_BYTES_MAX (8u * KIB)
#define TC_BYTES_MAX (24u * KIB)
#define ENTRY_BYTES_MAX (24u * KIB)
#define EPOCH_PROOF_BYTES_MAX (25u * KIB)
#define MEMBER_BYTES 96u
#define RECORD_BYTES_MAX (64u * KIB)

/* Evidence: one of its two messages, the whole record, and the items of one report. */
#define EVIDENCE_PART_BYTES_MAX ENTRY_BYTES_MAX
#define EVIDENCE_BYTES_MAX (56u * KIB)
#define REPORT_ITEMS_MAX 16u

/* Mempool: bundles and bytes in all, and one origin's share of them. */
#define MEMPOOL_BUNDLES_MAX 32768u
#define MEMPOOL_BYTES_MAX (64u * MIB)

/* Proofs of epochs in one offer of a state. */
#define STATE_OFFER_PROOFS_MAX 16u

/* Blocks one range answer carries; their bytes are bounded by FRAME_BYTES_MAX. */
#define RANGE_BLOCKS_MAX 256u
/* Bytes of blocks to read for one answer: a frame, less what wraps them. */
#define RANGE_ANSWER_READ_MAX (FRAME_BYTES_MAX - 512u * KIB)

/* Saved states: one piece, the pieces of one state, and the states that one report signs. */
#define STATE_PIECE_BYTES (1u * MIB)
#define STATE_PIECES_MAX 16384u
#define STATE_VOTES_MAX 8u

/* The data plane. A chunk holds the records up to one signed head at least, so a head is
 * signed before its records exceed CHUNK_BYTES_MAX. */
#define OBSERVATION_BYTES_MAX (64u * KIB)
#define OBSERVATION_KEY_BYTES_MAX 128u
#define CHUNK_BYTES_MAX (256u * KIB)
/* From the rules 4 on: longer ids, and reports, of which one may be larger than a usual chunk. */
#define OBSERVATION_ID_BYTES_MAX 512u
#define OBSERVATION_FILE_BYTES_MAX (1u * MIB)
#define SIGNED_REPORT_ITEMS_MAX 1000u
#define SIGNED_REPORT_BYTES_MAX (OBSERVATION_FILE_BYTES_MAX + 3u * KIB + 512u)
#define CARRIED_REPORT_BYTES_MAX (SIGNED_REPORT_BYTES_MAX + 2u * KIB)
#define CHUNK_ROOM_BYTES (CARRIED_REPORT_BYTES_MAX + 2u * KIB)
#define FEED_HEAD_BYTES_MAX 512u
#define CHUNK_RECORDS_MAX 1024u
#define FRONTIER_HEADS_MAX 256u
#define WANT_RUNS_MAX 256u
#define PAGE_RECORDS_MAX 256u

/* Comparing ledgers: heights in one question, the records of one block, one of them, and the proof
 * of a head. */
#define LEDGER_POINTS_MAX 16u
#define LEDGER_RECORDS_MAX (128u * KIB)
#define LEDGER_RECORD_BYTES 39u
#define LEDGER_ENTRY_BYTES_MAX (LARGE_BUNDLE_BYTES_MAX + KIB)
#define LEDGER_PROOF_BYTES_MAX (12u * KIB)

/* The heads of all namespaces after one block (anchor.h). */
#define ANCHOR_BYTES_MAX (144u * KIB)

#endif
