//go:build !purego

#include "textflag.h"
#include "instructions_arm64.h"

// BUTTERFLY writes the sum and the difference of a and b to two other registers.
#define BUTTERFLY(a, b, sum, difference) \
	FADD_4S(b, a, sum); \
	FSUB_4S(b, a, difference)

// COMBINE_NEIGHBORS writes the sums of neighboring floats in V16 and V17 to low, and their
// differences to high. Three such steps are a Walsh-Hadamard transform.
#define COMBINE_NEIGHBORS(low, high) \
	VUZP1 V17.S4, V16.S4, V18.S4; \
	VUZP2 V17.S4, V16.S4, V19.S4; \
	BUTTERFLY(18, 19, low, high)

// HADAMARD8 loads the next eight floats at R0, multiplies them by the signs at R1 and the scale in V30,
// and transforms them into the registers low and high.
#define HADAMARD8(low, high) \
	VLD1.P 32(R0), [V16.S4, V17.S4]; \
	VLD1.P 32(R1), [V18.S4, V19.S4]; \
	FMUL_4S(30, 18, 18);             \
	FMUL_4S(30, 19, 19);             \
	FMUL_4S(18, 16, 16);             \
	FMUL_4S(19, 17, 17);             \
	COMBINE_NEIGHBORS(16, 17);       \
	COMBINE_NEIGHBORS(16, 17);       \
	COMBINE_NEIGHBORS(low, high)

// RESIDUAL4 accumulates the sums for the four integers of the center in V4 and the next four floats at
// R0. It fills each lane of negatives with the sign bit of the residual.
#define RESIDUAL4(negatives) \
	VLD1.P 16(R0), [V5.S4];          \
	SCVTF_4S(4, 4);                  \
	FMUL_4S(30, 4, 6);               \
	FSUB_4S(6, 5, 5);                \
	VCMTST V29.S4, V5.S4, negatives; \
	VAND   V29.B16, V5.B16, V6.B16;  \
	VEOR   V6.B16, V5.B16, V5.B16;   \
	VEOR   V6.B16, V4.B16, V4.B16;   \
	VFMLA  V5.S4, V5.S4, V0.S4;      \
	FADD_4S(5, 1, 1);                \
	FADD_4S(4, 2, 2)

// func addTo(sum, x *float32, n int)
TEXT ·addTo(SB), NOSPLIT, $0-24
	MOVD sum+0(FP), R0
	MOVD x+8(FP), R1
	MOVD n+16(FP), R2

loop:
	VLD1   (R0), [V0.S4, V1.S4]
	VLD1.P 32(R1), [V2.S4, V3.S4]
	FADD_4S(2, 0, 0)
	FADD_4S(3, 1, 1)
	VST1.P [V0.S4, V1.S4], 32(R0)
	SUBS   $8, R2
	BGT    loop
	RET

// func hadamard32(x, signs *float32, n int, scale float32)
TEXT ·hadamard32(SB), NOSPLIT, $0-28
	MOVD  x+0(FP), R0
	MOVD  signs+8(FP), R1
	MOVD  n+16(FP), R2
	FMOVS scale+24(FP), F30
	VDUP  V30.S[0], V30.S4
	MOVD  R0, R3

loop:
	HADAMARD8(0, 1)
	HADAMARD8(2, 3)
	HADAMARD8(4, 5)
	HADAMARD8(6, 7)
	BUTTERFLY(0, 2, 16, 18)
	BUTTERFLY(1, 3, 17, 19)
	BUTTERFLY(4, 6, 20, 22)
	BUTTERFLY(5, 7, 21, 23)
	BUTTERFLY(16, 20, 0, 4)
	BUTTERFLY(17, 21, 1, 5)
	BUTTERFLY(18, 22, 2, 6)
	BUTTERFLY(19, 23, 3, 7)
	VST1.P [V0.S4, V1.S4, V2.S4, V3.S4], 64(R3)
	VST1.P [V4.S4, V5.S4, V6.S4, V7.S4], 64(R3)
	SUBS   $32, R2
	BGT    loop
	RET

// func butterfly(a, b *float32, n int)
TEXT ·butterfly(SB), NOSPLIT, $0-24
	MOVD a+0(FP), R0
	MOVD b+8(FP), R1
	MOVD n+16(FP), R2

loop:
	VLD1   (R0), [V0.S4, V1.S4]
	VLD1   (R1), [V2.S4, V3.S4]
	BUTTERFLY(0, 2, 4, 6)
	BUTTERFLY(1, 3, 5, 7)
	VST1.P [V4.S4, V5.S4], 32(R0)
	VST1.P [V6.S4, V7.S4], 32(R1)
	SUBS   $8, R2
	BGT    loop
	RET

// func residual(sums *ResidualSums, negatives *byte, x *float32, center *byte, n int, scale float32)
TEXT ·residual(SB), NOSPLIT, $0-44
	MOVD  sums+0(FP), R3
	MOVD  negatives+8(FP), R4
	MOVD  x+16(FP), R0
	MOVD  center+24(FP), R1
	MOVD  n+32(FP), R2
	FMOVS scale+40(FP), F30
	VDUP  V30.S[0], V30.S4
	MOVD  $0x80000000, R5
	VDUP  R5, V29.S4                                    // the mask of the sign bits
	VMOVQ $0x0008000400020001, $0x0080004000200010, V28 // lane i has bit i
	VEOR  V0.B16, V0.B16, V0.B16                        // V0 to V2 accumulate the fields of sums
	VEOR  V1.B16, V1.B16, V1.B16
	VEOR  V2.B16, V2.B16, V2.B16

loop:
	VLD1.P 8(R1), [V20.B8]
	SXTL_8H(20, 20)
	SXTL_4S(20, 4)
	RESIDUAL4(V16.S4)
	SXTL2_4S(20, 4)
	RESIDUAL4(V17.S4)
	VUZP1  V17.H8, V16.H8, V16.H8
	VAND   V28.B16, V16.B16, V16.B16
	VADDV  V16.H8, V16
	VST1.P V16.B[0], 1(R4)
	SUBS   $8, R2
	BGT    loop

	FADDP_4S(1, 0, 0)
	FADDP_4S(2, 2, 2)
	FADDP_4S(2, 0, 0)
	VST1.P V0.D[0], 8(R3)
	VST1   V0.S[2], (R3)
	RET
