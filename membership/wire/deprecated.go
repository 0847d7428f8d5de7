package wire

// Stranger is the former name of [UnknownPeer].
//
// Deprecated: Use [UnknownPeer].
const Stranger = UnknownPeer
