// The size of the packets that overlay networks send between hosts (libnetwork, drivers/overlay).

/** The driver option that sets it. Docker subtracts the 50 bytes of VXLAN for the interfaces of tasks. */
export const mtuOption = 'com.docker.network.driver.mtu';
/** The size without that option. */
export const defaultOverlayMtu = 1_500;
