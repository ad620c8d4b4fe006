//go:build !purego

#include "textflag.h"

// BUTTERFLY replaces a and b with their sum and their difference.
#define BUTTERFLY(a, b) \
	VSUBPS  b, a, Y4; \
	VADDPS  b, a, a;  \
	VMOVAPS Y4, b

// COMBINE_LANES performs the butterflies within x. Y4 has the partner of each lane, and the lanes in
// mask receive the differences.
#define COMBINE_LANES(x, mask) \
	VSUBPS   x, Y4, Y5; \
	VADDPS   x, Y4, x;  \
	VBLENDPS $mask, Y5, x, x

// HADAMARD8 loads eight floats from SI into x, multiplies them by the signs at DI and the scale in Y8,
// and transforms them.
#define HADAMARD8(off, x) \
	VMULPS     off(DI), Y8, x; \
	VMULPS     off(SI), x, x;  \
	VPERMILPS  $0xB1, x, Y4;   \
	COMBINE_LANES(x, 0xAA);    \
	VPERMILPS  $0x4E, x, Y4;   \
	COMBINE_LANES(x, 0xCC);    \
	VPERM2F128 $1, x, x, Y4;   \
	COMBINE_LANES(x, 0xF0)

// func addTo(sum, x *float32, n int)
TEXT ·addTo(SB), NOSPLIT, $0-24
	MOVQ sum+0(FP), DI
	MOVQ x+8(FP), SI
	MOVQ n+16(FP), CX

loop:
	VMOVUPS (DI), Y0
	VADDPS  (SI), Y0, Y0
	VMOVUPS Y0, (DI)
	ADDQ    $32, SI
	ADDQ    $32, DI
	SUBQ    $8, CX
	JG      loop

	VZEROUPPER
	RET

// func hadamard32(x, signs *float32, n int, scale float32)
TEXT ·hadamard32(SB), NOSPLIT, $0-28
	MOVQ         x+0(FP), SI
	MOVQ         signs+8(FP), DI
	MOVQ         n+16(FP), CX
	VBROADCASTSS scale+24(FP), Y8

loop:
	HADAMARD8(0, Y0)
	HADAMARD8(32, Y1)
	HADAMARD8(64, Y2)
	HADAMARD8(96, Y3)
	BUTTERFLY(Y0, Y1)
	BUTTERFLY(Y2, Y3)
	BUTTERFLY(Y0, Y2)
	BUTTERFLY(Y1, Y3)
	VMOVUPS Y0, (SI)
	VMOVUPS Y1, 32(SI)
	VMOVUPS Y2, 64(SI)
	VMOVUPS Y3, 96(SI)
	ADDQ    $128, SI
	ADDQ    $128, DI
	SUBQ    $32, CX
	JG      loop

	VZEROUPPER
	RET

// func butterfly(a, b *float32, n int)
TEXT ·butterfly(SB), NOSPLIT, $0-24
	MOVQ a+0(FP), SI
	MOVQ b+8(FP), DI
	MOVQ n+16(FP), CX

loop:
	VMOVUPS (SI), Y0
	VMOVUPS (DI), Y1
	BUTTERFLY(Y0, Y1)
	VMOVUPS Y0, (SI)
	VMOVUPS Y1, (DI)
	ADDQ    $32, SI
	ADDQ    $32, DI
	SUBQ    $8, CX
	JG      loop

	VZEROUPPER
	RET

// func residual(sums *ResidualSums, negatives *byte, x *float32, center *byte, n int, scale float32)
TEXT ·residual(SB), NOSPLIT, $0-44
	MOVQ         sums+0(FP), DX
	MOVQ         negatives+8(FP), BX
	MOVQ         x+16(FP), SI
	MOVQ         center+24(FP), DI
	MOVQ         n+32(FP), CX
	VBROADCASTSS scale+40(FP), Y8
	VPCMPEQD     Y9, Y9, Y9
	VPSLLD       $31, Y9, Y9      // the mask of the sign bits
	VPXOR        Y0, Y0, Y0       // Y0 to Y2 accumulate the fields of sums
	VPXOR        Y1, Y1, Y1
	VPXOR        Y2, Y2, Y2

loop:
	VPMOVSXBD   (DI), Y4
	VCVTDQ2PS   Y4, Y4     // the center
	VMULPS      Y8, Y4, Y6
	VMOVUPS     (SI), Y5
	VSUBPS      Y6, Y5, Y5 // the residual
	VMOVMSKPS   Y5, AX
	MOVB        AX, (BX)
	VANDPS      Y9, Y5, Y6
	VXORPS      Y6, Y5, Y5
	VXORPS      Y6, Y4, Y4
	VFMADD231PS Y5, Y5, Y0
	VADDPS      Y5, Y1, Y1
	VADDPS      Y4, Y2, Y2
	INCQ        BX
	ADDQ        $32, SI
	ADDQ        $8, DI
	SUBQ        $8, CX
	JG          loop

	VHADDPS      Y1, Y0, Y0
	VHADDPS      Y2, Y2, Y2
	VHADDPS      Y2, Y0, Y0
	VEXTRACTF128 $1, Y0, X1
	VADDPS       X1, X0, X0
	VMOVQ        X0, (DX)
	VEXTRACTPS   $2, X0, 8(DX)
	VZEROUPPER
	RET
