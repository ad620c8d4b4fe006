//go:build !purego

#include "textflag.h"

// Y0 to Y3 are four independent accumulators, which hide the latency of an addition.
#define CLEAR_ACCUMULATORS \
	VPXOR Y0, Y0, Y0; \
	VPXOR Y1, Y1, Y1; \
	VPXOR Y2, Y2, Y2; \
	VPXOR Y3, Y3, Y3

// MULTIPLY_ADD accumulates the products of Y4 to Y7 and the next 32 floats at SI.
#define MULTIPLY_ADD \
	VFMADD231PS (SI), Y4, Y0;   \
	VFMADD231PS 32(SI), Y5, Y1; \
	VFMADD231PS 64(SI), Y6, Y2; \
	VFMADD231PS 96(SI), Y7, Y3; \
	ADDQ        $128, SI

// SUM_ACCUMULATORS leaves the sum of all lanes in X0.
#define SUM_ACCUMULATORS \
	VADDPS       Y1, Y0, Y0; \
	VADDPS       Y3, Y2, Y2; \
	VADDPS       Y2, Y0, Y0; \
	VEXTRACTF128 $1, Y0, X1; \
	VADDPS       X1, X0, X0; \
	VHADDPS      X0, X0, X0; \
	VHADDPS      X0, X0, X0; \
	VZEROUPPER

// ADD_SUMS adds the sums of 16 codes to the integers at off(DX). Each 16-bit lane of odd has the sum
// for an odd code. The same lane of both has 256 times that, plus the sum for the code before it.
#define ADD_SUMS(both, odd, off) \
	VPSLLW       $8, odd, Y4;          \
	VPSUBW       Y4, both, both;       \
	VPUNPCKLWD   odd, both, Y4;        \
	VPUNPCKHWD   odd, both, Y5;        \
	VEXTRACTI128 $1, Y4, X6;           \
	VEXTRACTI128 $1, Y5, X7;           \
	VPADDW       X6, X4, X4;           \
	VPADDW       X7, X5, X5;           \
	VPMOVZXWD    X4, Y4;               \
	VPMOVZXWD    X5, Y5;               \
	VPADDD       (off)(DX), Y4, Y4;    \
	VPADDD       (off+32)(DX), Y5, Y5; \
	VMOVDQU      Y4, (off)(DX);        \
	VMOVDQU      Y5, (off+32)(DX)

// func dot(x *float32, y *byte, n int) float32
TEXT ·dot(SB), NOSPLIT, $0-28
	MOVQ x+0(FP), SI
	MOVQ y+8(FP), DI
	MOVQ n+16(FP), CX
	CLEAR_ACCUMULATORS

loop:
	VMOVUPS (DI), Y4
	VMOVUPS 32(DI), Y5
	VMOVUPS 64(DI), Y6
	VMOVUPS 96(DI), Y7
	MULTIPLY_ADD
	ADDQ    $128, DI
	SUBQ    $32, CX
	JG      loop

	SUM_ACCUMULATORS
	MOVSS X0, ret+24(FP)
	RET

// func dotInt8(x *float32, y *byte, n int) float32
TEXT ·dotInt8(SB), NOSPLIT, $0-28
	MOVQ x+0(FP), SI
	MOVQ y+8(FP), DI
	MOVQ n+16(FP), CX
	CLEAR_ACCUMULATORS

loop:
	VPMOVSXBD (DI), Y4
	VPMOVSXBD 8(DI), Y5
	VPMOVSXBD 16(DI), Y6
	VPMOVSXBD 24(DI), Y7
	VCVTDQ2PS Y4, Y4
	VCVTDQ2PS Y5, Y5
	VCVTDQ2PS Y6, Y6
	VCVTDQ2PS Y7, Y7
	MULTIPLY_ADD
	ADDQ      $32, DI
	SUBQ      $32, CX
	JG        loop

	SUM_ACCUMULATORS
	MOVSS X0, ret+24(FP)
	RET

// func scan(sums *[32]int32, table, codes *byte, n int)
TEXT ·scan(SB), NOSPLIT, $0-32
	MOVQ         sums+0(FP), DX
	MOVQ         table+8(FP), SI
	MOVQ         codes+16(FP), DI
	MOVQ         n+24(FP), CX
	MOVQ         $15, AX
	VMOVQ        AX, X8
	VPBROADCASTB X8, Y8
	CLEAR_ACCUMULATORS

	// Each iteration looks up two groups, one in each half of a register.
loop:
	PREFETCHT0 2048(DI)
	VMOVDQU    (DI), Y4
	VMOVDQU    (SI), Y6
	VPSRLW     $4, Y4, Y5
	VPAND      Y8, Y4, Y4
	VPAND      Y8, Y5, Y5
	VPSHUFB    Y4, Y6, Y4
	VPSHUFB    Y5, Y6, Y5
	VPADDW     Y4, Y0, Y0
	VPADDW     Y5, Y2, Y2
	VPSRLW     $8, Y4, Y4
	VPSRLW     $8, Y5, Y5
	VPADDW     Y4, Y1, Y1
	VPADDW     Y5, Y3, Y3
	ADDQ       $32, SI
	ADDQ       $32, DI
	SUBQ       $32, CX
	JG         loop

	ADD_SUMS(Y0, Y1, 0)
	ADD_SUMS(Y2, Y3, 64)
	VZEROUPPER
	RET

// func estimate(out *[32]float32, sums *[32]int32, entries *byte, c *Coefficients) float32
TEXT ·estimate(SB), NOSPLIT, $0-36
	MOVQ         out+0(FP), DX
	MOVQ         sums+8(FP), SI
	MOVQ         entries+16(FP), DI
	MOVQ         c+24(FP), AX
	VBROADCASTSS (AX), X8
	VBROADCASTSS 4(AX), X9
	VBROADCASTSS 8(AX), X10
	VPCMPEQD     X0, X0, X0
	VPSLLD       $23, X0, X0        // the maximum starts at negative infinity
	MOVQ         $32, CX

loop:
	VMOVQ       (DI), X1
	VMOVHPS     20(DI), X1, X1
	VMOVQ       40(DI), X2
	VMOVHPS     60(DI), X2, X2
	VSHUFPS     $0x88, X2, X1, X3 // four offsets
	VSHUFPS     $0xDD, X2, X1, X4 // four factors
	VCVTDQ2PS   (SI), X5
	VFMADD213PS X10, X9, X5
	VADDPS      X8, X3, X3
	VFMADD231PS X4, X5, X3
	VMOVUPS     X3, (DX)
	VMAXPS      X0, X3, X0
	ADDQ        $80, DI
	ADDQ        $16, SI
	ADDQ        $16, DX
	SUBQ        $4, CX
	JG          loop

	VPERMILPS $0x4E, X0, X1
	VMAXPS    X1, X0, X0
	VPERMILPS $0xB1, X0, X1
	VMAXPS    X1, X0, X0
	MOVSS     X0, ret+32(FP)
	RET

// func prefetch(data *byte, n int)
TEXT ·prefetch(SB), NOSPLIT, $0-16
	MOVQ data+0(FP), SI
	MOVQ n+8(FP), CX

loop:
	PREFETCHT0 (SI)
	ADDQ       $64, SI
	SUBQ       $64, CX
	JG         loop
	RET
