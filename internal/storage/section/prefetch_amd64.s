//go:build !purego

#include "textflag.h"

// func prefetchLines(b []byte)
TEXT ·prefetchLines(SB), NOSPLIT, $0-24
	MOVQ b_base+0(FP), AX
	MOVQ b_len+8(FP), CX
	ADDQ AX, CX
	ANDQ $-64, AX

loop:
	PREFETCHNTA (AX)
	ADDQ        $64, AX
	CMPQ        AX, CX
	JCS         loop
	RET
