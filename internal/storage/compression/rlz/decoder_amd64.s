//go:build !purego

#include "go_asm.h"
#include "textflag.h"

// func copyPhrasesAVX2(dictionary *paddedDictionary, out, block []byte, pos position) position
TEXT ·copyPhrasesAVX2(SB), NOSPLIT, $0-104
	MOVQ dictionary+0(FP), R8
	MOVQ out_base+8(FP), R9
	MOVQ block_base+32(FP), R10
	MOVQ pos_literal+56(FP), SI
	MOVQ pos_phrase+64(FP), DX
	MOVQ pos_out+72(FP), DI
	MOVQ block_len+40(FP), AX
	LEAQ -const_phraseBytes(AX), R11 // the last phrase
	LEAQ -16(AX), R12                // the last literal
	MOVQ out_len+16(FP), R13
	SUBQ $const_SlackBytes, R13      // the last output
	JMP  check

	PCALIGN $64
loop:
	MOVBLZX (R10)(DX*1), CX
	ANDL    $const_matchMax, CX // the length of the match
	JZ      done
	MOVL    -1(R10)(DX*1), AX
	MOVL    AX, BX
	SHRL    $(8+const_matchBits), BX
	ANDL    $const_literalsMax, BX     // the number of literals
	SHRL    $(32-const_offsetBits), AX // the offset of the match
	VMOVDQU (R10)(SI*1), X0
	VMOVDQU (R8)(AX*1), Y1
	VMOVDQU 32(R8)(AX*1), Y2
	VMOVDQU X0, (R9)(DI*1)
	ADDQ    BX, SI
	ADDQ    BX, DI
	VMOVDQU Y1, (R9)(DI*1)
	VMOVDQU Y2, 32(R9)(DI*1)
	ADDQ    CX, DI
	ADDQ    $const_phraseBytes, DX

check:
	CMPQ SI, R12
	JGT  done
	CMPQ DI, R13
	JGT  done
	CMPQ DX, R11
	JLE  loop

done:
	VZEROUPPER
	MOVQ SI, ret_literal+80(FP)
	MOVQ DX, ret_phrase+88(FP)
	MOVQ DI, ret_out+96(FP)
	RET
