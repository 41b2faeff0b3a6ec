/** The peer with which tests begin a cluster ('init-cluster'); nothing listens at its addresses. */
export const FIRST_PEER = {
  name: 'a',
  grpcAddress: 'a:1',
  wireAddress: 'a:2',
  adminAddress: 'a:3',
  discoveryAddress: '',
  zone: 'a',
  weight: 1,
  incarnation: '0'.repeat(32),
};
