/*
 * board_load - fills a board from a node's answers. It blocks as long as its source does.
 */
#ifndef APM2_BOARD_LOAD_H
#define APM2_BOARD_LOAD_H

#include "common/platform/governance/board.h"

/* How a program reaches the node. A function that fails keeps the explanation in its context. */
struct board_source {
    const char *genesis; /* the file's path */
    void *context;
    /* Asks consensus, which must have loaded its blocks. ret_body is a new reference. */
    enum apm_err (*ask_loaded)(void *context, const char *verb, json_t **ret_body);
    /* Asks consensus a question that may fail. Returns a new reference, or nullptr. */
    json_t *(*try_ask)(void *context, const char *verb, const json_t *args);
    /* Appends the records of all pages to the array, as observation_to_json gives them. */
    enum apm_err (*list)(void *context, struct wire_observe_list *list, json_t *all);
};

enum board_extent {
    BOARD_ELECTORS,  /* the chain and who may approve; the list stays empty */
    BOARD_PROPOSALS, /* also the proposals, including those that expired within the last week */
};

/* ret_detail stays untouched if the error is the source's. */
[[nodiscard]] enum apm_err board_load(const struct board_source *source, enum board_extent extent,
                                      struct board **ret_board, struct error_detail *ret_detail);

#endif
