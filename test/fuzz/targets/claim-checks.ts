/** Fuzzes the parser of `oauth.custom.claim.check`. A filter is refused with the expected error, or can be evaluated. */
import { ClaimCheckError, parseClaimCheck } from '#engine/security/sasl/claim-check.ts';
import { pick } from '../../support/samples/seeded-random.ts';
import { damageText } from '../support/damage.ts';
import { FuzzFailure, type FuzzTarget } from '../support/target.ts';

const claims = { aud: ['web', 'kafka'], level: 9, org: 'org-1', roles: { kafka: ['user'] }, none: null };
const filters = [
  "@.org == 'org-1' && 'user' in @.roles.kafka",
  '@.level > 7 || !(@.org =~ /^ORG-.+$/i)',
  "@.['aud'] anyof ['kafka', 1, true] && !@.none",
  '@.aud size 2 || @.roles empty false',
];
const words = '@ . [ ] ( ) \' " / \\ ! && || == =~ in nin null -0 1e9 , *'.split(' ');

export const claimChecksTarget: FuzzTarget = {
  name: 'claim-checks',
  weight: 1,
  casesPerRound: 2000,
  begin: () => ({
    run: (random) => {
      const whole = pick(random, filters);
      const filter = random.oneIn(2) ? whole : damageText(whole, words, random);
      try {
        parseClaimCheck(filter)(claims);
        return { decoded: true };
      } catch (error) {
        if (error instanceof ClaimCheckError) return { decoded: false };
        throw new FuzzFailure(filter, { cause: error });
      }
    },
  }),
};
