#include "services/cli/ops/lease/hold_board.h"

#include <sys/eventfd.h>
#include <sys/mman.h>

#include "common/platform/os/clock.h"

static_assert(ATOMIC_LLONG_LOCK_FREE == 2, "a lock would be private to each process");

struct hold_board *hold_board_new(void)
{
    struct hold_board *board =
        mmap(nullptr, sizeof(*board), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (board == MAP_FAILED)
        return nullptr;

    board->refusal = STATUS_NONE;
    board->status = STATUS_NONE;
    board->end_ms = CLOCK_NEVER;
    for (uint32_t i = 0; i < ROLE_END; i++) {
        board->bells[i] = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
        if (board->bells[i] < 0)
            return nullptr;
    }
    return board;
}

void hold_board_ring(const struct hold_board *board)
{
    for (uint32_t i = 0; i < ROLE_END; i++)
        (void)eventfd_write(board->bells[i], 1);
}

bool hold_board_move(struct hold_board *board, enum hold_phase from, enum hold_phase to)
{
    if (!atomic_compare_exchange_strong(&board->phase, &from, to))
        return false;
    hold_board_ring(board);
    return true;
}

void hold_board_call_off(struct hold_board *board)
{
    enum hold_phase phase = board->phase;

    while (phase != PHASE_RUNNING && phase != PHASE_OVER &&
           !hold_board_move(board, phase, PHASE_OVER))
        phase = board->phase;
}

void hold_board_blame(struct hold_board *board, enum job_cause cause)
{
    enum job_cause none = CAUSE_NONE;

    if (cause != CAUSE_NONE && atomic_compare_exchange_strong(&board->cause, &none, cause))
        hold_board_ring(board);
}

void hold_board_lose(struct hold_board *board)
{
    if (!atomic_exchange(&board->is_lost, true))
        hold_board_ring(board);
}

void hold_board_end_by(struct hold_board *board, uint64_t end_ms)
{
    uint64_t old_ms = board->end_ms;

    while (end_ms < old_ms)
        if (atomic_compare_exchange_strong(&board->end_ms, &old_ms, end_ms)) {
            hold_board_ring(board);
            return;
        }
}
